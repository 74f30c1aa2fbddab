/** Edits of a YAML file that leave all other text as its author wrote it. */
import { isCollection, isMap, isNode, isPair, isScalar, isSeq, parseDocument } from 'yaml';
import { UsageError } from '../../../platform/outcome.js';

/** Appends `item` to the list or map at `path`. An item of a map is written `name: value`. Throws a `UsageError`. */
export const withItem = (text: string, path: readonly string[], item: string): string => {
  const collection = parseDocument(text).getIn(path, true);
  if (!isCollection(collection) || !collection.range)
    throw new UsageError(`Nothing was changed, because "${path.join('.')}" is not a plain list or map. Write it out.`);
  const [start] = collection.range;
  const last: unknown = collection.items.at(-1);
  const value = isPair(last) ? last.value : last;
  const end = isNode(value) ? value.range?.[1] : undefined;
  if (end === undefined) return `${text.slice(0, start + 1)}${item}${text.slice(start + 1)}`;
  if (collection.flow === true) return `${text.slice(0, end)}, ${item}${text.slice(end)}`;
  const indent = ' '.repeat(start - text.lastIndexOf('\n', start) - 1);
  const lineEnd = `${text}\n`.indexOf('\n', end - 1);
  return `${text.slice(0, lineEnd)}\n${indent}${isPair(last) ? '' : '- '}${item}${text.slice(lineEnd)}`;
};

/** A step into a map or a list. */
type Step = string | number;

/** Keys are compared as typed, because YAML would read the name 007 as the number 7. */
const pairIn = (map: unknown, name: Step | undefined) =>
  isMap(map) ? map.items.find(({ key }) => isScalar(key) && (key.source ?? key.value) === name) : undefined;

const nodeAt = (text: string, path: readonly Step[]): unknown =>
  path.reduce<unknown>(
    (node, step) => (isSeq(node) ? node.items[Number(step)] : pairIn(node, step)?.value),
    parseDocument(text).contents,
  );

/** Where the entry at `path` starts, where its key ends and where its value ends; `undefined` if there is none. */
const placeOf = (text: string, path: readonly Step[]) => {
  const { key, value } = pairIn(nodeAt(text, path.slice(0, -1)), path.at(-1)) ?? {};
  if (!isNode(key) || !key.range) return undefined;
  const [start, keyEnd] = key.range;
  const end = (isNode(value) ? value.range?.[1] : undefined) ?? keyEnd;
  return { start, keyEnd, end: text.slice(0, end).trimEnd().length };
};

/** Sets the entry at `path` to `value`, which is YAML on one line, and adds the maps that lead to it. */
export const withEntry = (text: string, path: readonly Step[], value: string): string => {
  const place = placeOf(text, path);
  if (place !== undefined) return `${text.slice(0, place.keyEnd)}: ${value}${text.slice(place.end)}`;
  const parent = path.slice(0, -1);
  const name = String(path.at(-1));
  const item = `${/^[a-z][\w-]*$/i.test(name) ? name : JSON.stringify(name)}: ${value}`;
  const node = nodeAt(text, parent);
  // An alias is refused there, because replacing it would drop the entries that it stands for.
  const isEmpty = node === undefined || node === null || (isScalar(node) && node.value === null);
  return isEmpty ? withEntry(text, parent, `{ ${item} }`) : withItem(text, parent.map(String), item);
};

/** Deletes the entry at `path`. Throws a `UsageError` if it is not written there. */
export const withoutEntry = (text: string, path: readonly Step[]): string => {
  const place = placeOf(text, path);
  const parent = nodeAt(text, path.slice(0, -1));
  if (place === undefined || !isMap(parent))
    throw new UsageError(`Nothing was changed, because "${path.join('.')}" is not a plain entry. Write it out.`);
  const before = text.slice(0, place.start);
  const after = text.slice(place.end);
  if (parent.flow !== true) return before.replace(/[ \t]*$/, '') + after.replace(/^.*\n?/, '');
  const comma = /^\s*,[ \t]*/;
  return comma.test(after) ? before + after.replace(comma, '') : before.replace(/,?[ \t]*$/, '') + after;
};

/** One text in quotes, or a list of several. */
export const quotedValues = (values: readonly string[]): string =>
  values.length === 1 ? JSON.stringify(values[0]) : flowList(values);

export const flowList = (values: readonly string[]): string =>
  `[${values.map((value) => JSON.stringify(value)).join(', ')}]`;

/** A map of names and numbers on one line. */
export const flowMap = (fields: Readonly<Record<string, string | number>>): string =>
  `{ ${Object.entries(fields)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}`)
    .join(', ')} }`;
