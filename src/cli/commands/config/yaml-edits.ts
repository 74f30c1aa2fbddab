/** Edits of a YAML file that leave all other text as its author wrote it. */
import { isCollection, isNode, isPair, parseDocument } from 'yaml';
import { UsageError } from '../../../system/define/tools/outcome.js';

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

/** A map of names and numbers on one line. */
export const flowMap = (fields: Readonly<Record<string, string | number>>): string =>
  `{ ${Object.entries(fields)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}`)
    .join(', ')} }`;
