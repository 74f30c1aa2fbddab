/** The difference between two states, as the lines of a trace. */
import { kindIfAny } from '../../../protocol/values/kind.js';
import { showValue } from '../../../refinement/values/index.js';

const valueMax = 240;

/** A model's `show` may return values that `equalValues` refuses, so values are compared as text. */
const textOf = (value: unknown): string => showValue(value, Number.MAX_SAFE_INTEGER);

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> => {
  const kinded = kindIfAny(value);
  return kinded?.kind === 'object' ? kinded.value : {};
};

/** A value on one line. A tagged value is `tag {fields}`, and a packet is `source -> target message`. */
export const brief = (value: unknown): string => {
  const { tag, ...fields } = fieldsOf(value);
  if (typeof tag === 'string') return Object.keys(fields).length === 0 ? tag : `${tag} ${showValue(fields, valueMax)}`;
  if (Object.keys(fields).sort().join() !== 'message,source,target') return showValue(value, valueMax);
  return `${String(fields.source)} -> ${String(fields.target)} ${brief(fields.message)}`;
};

/** The parts of an object or a map, by the suffix of their paths. */
const partsOf = (value: unknown): ReadonlyMap<string, unknown> | undefined => {
  const kinded = kindIfAny(value);
  if (kinded?.kind === 'object') return new Map(Object.entries(kinded.value).map(([key, part]) => [`.${key}`, part]));
  if (kinded?.kind === 'map') return new Map(Array.from(kinded.value, ([key, part]) => [`[${showValue(key)}]`, part]));
  return undefined;
};

/** The multiset difference. */
export const without = <A>(items: readonly A[], others: readonly A[]): readonly A[] => {
  const left = others.map(textOf);
  return items.filter((item) => {
    const at = left.indexOf(textOf(item));
    if (at >= 0) left.splice(at, 1);
    return at < 0;
  });
};

/** A change of one value, as its line, or the changes within an object or a collection. */
type Change = { readonly kind: 'added' | 'changed' | 'removed' } & (
  | { readonly line: string }
  | { readonly path: string; readonly isObject: boolean; readonly parts: readonly Change[] }
);

const within = (path: string, isObject: boolean, parts: readonly Change[]): readonly Change[] =>
  parts.length === 0 ? [] : [{ kind: 'changed', path: path || 'state', isObject, parts }];

const listChanges = (before: readonly unknown[], after: readonly unknown[], path: string): readonly Change[] => {
  const [removed, added] = [without(before, after), without(after, before)];
  const isPacket = (item: unknown): boolean => 'message' in fieldsOf(item);
  if (before.length === after.length && !added.some(isPacket))
    return after.flatMap((item, i) => changes(before[i], item, `${path}[${i}]`));
  return [
    ...removed.map((item): Change => ({ kind: 'removed', line: `${path} -= ${brief(item)}` })),
    ...added.map((item): Change => ({ kind: 'added', line: `${path} += ${brief(item)}` })),
  ];
};

/** A list of up to this many characters is easier to read whole. */
const shortListMax = 60;

const changes = (before: unknown, after: unknown, path: string): readonly Change[] => {
  if (Object.is(before, after)) return [];
  const [was, is] = [partsOf(before), partsOf(after)];
  if (was !== undefined && is !== undefined && was.get('.tag') === is.get('.tag'))
    return within(path, kindIfAny(after)?.kind === 'object', [
      ...[...is].flatMap(([key, part]) => changes(was.get(key), part, path + key)),
      ...[...was.keys()]
        .filter((key) => !is.has(key))
        .map((key): Change => ({ kind: 'removed', line: `${path}${key} is removed` })),
    ]);
  if (typeof after !== 'string' && textOf(before) === textOf(after)) return [];
  if (Array.isArray(before) && Array.isArray(after) && textOf(after).length > shortListMax)
    return within(path, false, listChanges(before, after, path || 'state'));
  return [{ kind: before === undefined ? 'added' : 'changed', line: `${path || 'state'} = ${brief(after)}` }];
};

const allLines = (change: Change): readonly string[] =>
  'line' in change ? [change.line] : change.parts.flatMap(allLines);

const summaryOf = (path: string, parts: readonly Change[]): string => {
  const counts = (['added', 'changed', 'removed'] as const).flatMap((kind) => {
    const { length } = parts.filter((part) => part.kind === kind);
    return length === 0 ? [] : `${length} ${kind}`;
  });
  return `${path}: ${counts.join(', ')}`;
};

/** An object with more changed fields than this is a table, and is summarized like a collection. */
const fieldsMax = 40;
const addedOrRemovedMax = 3;

/** The smallest changes come first and get their lines first, so that a dropped log cannot hide a new status. */
const linesWithin = (change: Change, linesMax: number): readonly string[] => {
  const lines = allLines(change);
  if ('line' in change || lines.length <= linesMax) return lines;
  const { path, isObject, parts } = change;
  const changed = parts.filter(({ kind }) => kind === 'changed');
  const listed = parts.length - changed.length <= addedOrRemovedMax ? parts : changed;
  const shown = listed.length <= (isObject ? fieldsMax : linesMax) ? listed : [];
  const others = parts.filter((part) => !shown.includes(part));
  const summary = others.length === 0 ? [] : [summaryOf(path, others)];
  const result: string[] = [];
  const bySize = shown.map((part) => ({ part, size: allLines(part).length })).sort((a, b) => a.size - b.size);
  for (const [i, { part }] of bySize.entries()) {
    const share = Math.floor((linesMax - summary.length - result.length) / (bySize.length - i));
    result.push(...linesWithin(part, Math.max(1, share)));
  }
  return [...result, ...summary];
};

/**
 * One line for each part that differs: `path = value`, or `path += item` and `path -= item` for a long list. Beyond
 * `linesMax`, a collection's changes are counted in one line. Each changed field of an object still gets a line.
 */
export const stateChanges = (before: unknown, after: unknown, linesMax = Infinity): readonly string[] =>
  changes(before, after, '')
    .flatMap((change) => linesWithin(change, linesMax))
    .map((line) => line.replace(/^\./, ''));
