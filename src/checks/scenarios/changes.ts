/** Formats a step's state changes as short lines. */

import { kindIfAny } from '../../protocol/values/kind.js';
import { equalValues, showValue } from '../../refinement/values/index.js';

/** The maximum length of a printed value. */
const valueMax = 160;

/** Deeper values are shown as a whole. */
const depthMax = 3;

type Expands = (path: string) => boolean;

/** One line `path: value` for each part of `after` that is new or changed. A path that `expands` is always split up. */
export const changesBetween = (before: unknown, after: unknown, expands: Expands = () => false): readonly string[] => [
  ...changes(before, after, '', 0, expands),
];

function* changes(before: unknown, after: unknown, path: string, depth: number, expands: Expands): Iterable<string> {
  if (before === after || equalValues(before, after)) return;
  const [was, is] = [partsOf(before), partsOf(after)];
  const isAnother = was?.get('tag') !== is?.get('tag');
  const isWhole = was === undefined || isAnother || depth >= depthMax;
  if (is === undefined || (isWhole && !expands(path))) {
    yield `${path === '' ? '' : `${path}: `}${showValue(after, valueMax)}`;
    return;
  }
  for (const [key, value] of is) yield* changes(was?.get(key), value, joined(path, key), depth + 1, expands);
  for (const key of was?.keys() ?? []) if (!is.has(key)) yield `${joined(path, key)}: gone`;
}

const joined = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

/** The parts of an object or a map, by name; none of anything else. */
const partsOf = (value: unknown): ReadonlyMap<string, unknown> | undefined => {
  const kinded = kindIfAny(value);
  if (kinded?.kind === 'object') return new Map(Object.entries(kinded.value));
  if (kinded?.kind === 'map') return new Map(Array.from(kinded.value, ([key, item]) => [`[${key}]`, item]));
  return undefined;
};
