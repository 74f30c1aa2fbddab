/** Finds the items of an array that are copies of earlier items, as after `structuredClone`. They have no identity. */

import { isRecord } from '../kind.js';
import { isEqual } from '../patch.js';
import { isObject } from './instructions.js';
import type { Run } from './item-matcher.js';

/** With fewer new or fewer vanished items, a wrong pairing costs too little to search for a better one. */
const unmatchedMin = 8;

const labelLengthMax = 256;
const labelDepth = 2;

/** The first primitives of `value`. Equal values have the same label, and most records of one array differ in it. */
const labelOf = (value: unknown, depth = labelDepth): string => {
  if (!isObject(value)) return typeof value === 'string' ? value.slice(0, labelLengthMax) : String(value);
  if (depth === 0) return '';
  const parts = isRecord(value)
    ? Object.values(value)
    : Array.isArray(value) || value instanceof Uint8Array
      ? value
      : [];
  let label = '';
  for (let i = 0; i < parts.length && label.length < labelLengthMax; i++) label += `${labelOf(parts[i], depth - 1)},`;
  return label;
};

/** `wanted`, with an equal earlier object in the place of each copy that `runs` do not cover. Often `wanted` itself. */
export const withOriginals = (
  source: readonly unknown[],
  wanted: readonly unknown[],
  runs: readonly Run[],
): readonly unknown[] => {
  const matched = runs.reduce((sum, { length }) => sum + length, 0);
  if (Math.min(source.length, wanted.length) - matched < unmatchedMin) return wanted;
  const vanished = source.slice();
  const isMatched = new Uint8Array(wanted.length);
  for (const { at, from, length } of runs) {
    vanished.fill(undefined, from, from + length);
    isMatched.fill(1, at, at + length);
  }
  // In reverse, so that the first candidate of each label is the last of its list.
  const candidates = Map.groupBy(vanished.filter(isObject).reverse(), (item) => labelOf(item));
  if (candidates.size === 0) return wanted;
  return wanted.map((item, at) => {
    const alike = isMatched[at] === 0 && isObject(item) ? candidates.get(labelOf(item)) : undefined;
    return alike !== undefined && isEqual(alike.at(-1), item) ? alike.pop() : item;
  });
};
