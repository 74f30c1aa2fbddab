/** The tree of a long sequence: a radix trie that is filled from the left, so its shape depends only on its length. */
import type { Data, LongSequence, Page } from './data.js';

const bits = 5;
const width = 1 << bits;
const mask = width - 1;

/** How far an index is shifted at the root of a tree of `length` elements. */
const shiftOf = (length: number): number => Math.floor((31 - Math.clz32((length - 1) | 1)) / bits) * bits;

export const longSequenceOf = (items: readonly Data[]): LongSequence => {
  let level: Page = items;
  while (level.length > width) {
    const pages: Page[] = [];
    for (let i = 0; i < level.length; i += width) pages.push(level.slice(i, i + width));
    level = pages;
  }
  return { $length: items.length, $pages: level };
};

const leafAt = ({ $length, $pages }: LongSequence, index: number): readonly Data[] => {
  let page = $pages;
  for (let shift = shiftOf($length); shift > 0; shift -= bits) page = page[(index >>> shift) & mask] as Page;
  return page as readonly Data[];
};

/** Indices count from 0. */
export const itemAt = (sequence: LongSequence, index: number): Data => leafAt(sequence, index)[index & mask] as Data;

/** The elements from `start` up to, but not including, `end`. */
export const itemsBetween = (sequence: LongSequence, start: number, end: number): Data[] => {
  const items: Data[] = [];
  for (let index = start; index < end;) {
    const leaf = leafAt(sequence, index);
    for (let i = index & mask; i < leaf.length && index < end; i++, index++) items.push(leaf[i] as Data);
  }
  return items;
};

const stored = (page: Page | undefined, shift: number, index: number, item: Data): Page => {
  const copy = page === undefined ? [] : page.slice();
  const place = (index >>> shift) & mask;
  copy[place] = shift === 0 ? item : stored(copy[place] as Page | undefined, shift - bits, index, item);
  return copy;
};

/** Replaces the element at `index`, or appends one if `index` is the length. */
export const withItem = ({ $length, $pages }: LongSequence, index: number, item: Data): LongSequence => {
  const length = Math.max($length, index + 1);
  const shift = shiftOf(length);
  return { $length: length, $pages: stored(shift > shiftOf($length) ? [$pages] : $pages, shift, index, item) };
};

const cutAfter = (page: Page, shift: number, last: number): Page => {
  const place = (last >>> shift) & mask;
  const copy = page.slice(0, place + 1);
  if (shift > 0) copy[place] = cutAfter(page[place] as Page, shift - bits, last);
  return copy;
};

/** The first `length` elements, which must be enough for a long sequence. */
export const prefixOf = ({ $length, $pages }: LongSequence, length: number): LongSequence => {
  let root = $pages;
  for (let shift = shiftOf($length); shift > shiftOf(length); shift -= bits) root = root[0] as Page;
  return { $length: length, $pages: cutAfter(root, shiftOf(length), length - 1) };
};
