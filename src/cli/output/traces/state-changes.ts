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

const listChanges = (before: readonly unknown[], after: readonly unknown[], path: string): readonly string[] => {
  const [removed, added] = [without(before, after), without(after, before)];
  const isPacket = (item: unknown): boolean => 'message' in fieldsOf(item);
  if (before.length === after.length && !added.some(isPacket))
    return after.flatMap((item, i) => changes(before[i], item, `${path}[${i}]`));
  return [...removed.map((item) => `${path} -= ${brief(item)}`), ...added.map((item) => `${path} += ${brief(item)}`)];
};

/** A list of up to this many characters is easier to read whole. */
const shortListMax = 60;

const changes = (before: unknown, after: unknown, path: string): readonly string[] => {
  if (Object.is(before, after)) return [];
  const [was, is] = [partsOf(before), partsOf(after)];
  if (was !== undefined && is !== undefined && was.get('.tag') === is.get('.tag'))
    return [
      ...[...is].flatMap(([key, part]) => changes(was.get(key), part, path + key)),
      ...[...was.keys()].filter((key) => !is.has(key)).map((key) => `${path}${key} is removed`),
    ];
  if (typeof after !== 'string' && textOf(before) === textOf(after)) return [];
  if (Array.isArray(before) && Array.isArray(after) && textOf(after).length > shortListMax)
    return listChanges(before, after, path || 'state');
  return [`${path || 'state'} = ${brief(after)}`];
};

/** One line for each part that differs: `path = value`, or `path += item` and `path -= item` for a long list. */
export const stateChanges = (before: unknown, after: unknown): readonly string[] =>
  changes(before, after, '').map((line) => line.replace(/^\./, ''));
