/** Checks that no label needs another node's state, and finds the node that holds each cell of a variable. */
import { type Span, TlaError } from '../../syntax/source.js';
import { lineOf } from '../interpreter/blocks.js';
import type { Use } from '../shared/resource.js';
import { brief } from '../values/contents.js';
import type { Data } from '../values/data.js';
import { same } from '../values/order.js';

/** A read or write by a process on `node`. Without an `index`, it may reach any cell. */
export interface PlacedAccess {
  readonly variable: string;
  readonly use: Use | undefined;
  readonly isWrite: boolean;
  readonly index: Data | undefined;
  readonly node: number;
  readonly span: Span;
}

const cellText = ({ variable, index }: PlacedAccess): string =>
  index === undefined ? variable : `${variable}[${brief(index)}]`;

const conflicts = (a: PlacedAccess, b: PlacedAccess): boolean =>
  a.node !== b.node && (a.index === undefined || b.index === undefined || same(a.index, b.index));

/** Keeps the first of the accesses that a node makes to the same cell. */
const distinct = (accesses: readonly PlacedAccess[]): PlacedAccess[] =>
  [
    ...new Map(accesses.toReversed().map((access) => [`${access.node} ${cellText(access)}`, access])).values(),
  ].reverse();

/** Returns the writes to one variable, whose `accesses` these are. Throws a `TlaError` if two nodes share a cell. */
export const checkLocal = (accesses: readonly PlacedAccess[]): readonly PlacedAccess[] => {
  const writes = distinct(accesses.filter(({ isWrite }) => isWrite));
  for (const access of [...writes, ...distinct(accesses.filter(({ isWrite }) => !isWrite))]) {
    const write = writes.find((other) => conflicts(access, other));
    if (write === undefined) continue;
    const other = `node ${write.node} writes ${cellText(write)} at ${lineOf(write.span)}`;
    throw new TlaError(
      access.span,
      access.isWrite
        ? `the variable ${access.variable} is written from two nodes: node ${access.node} writes ${cellText(access)} here, and ${other}. Index it by self, run the processes on one node, or choose another resource, such as "copy"`
        : `this label would wait in the middle: node ${access.node} reads ${cellText(access)}, and ${other}. Send the value in a message, and receive it in a later label`,
    );
  }
  return writes;
};

/** Throws a `TlaError` if a process reads a cell that `ownerOf` puts on another node. */
export const checkReadsOwn = (
  accesses: readonly PlacedAccess[],
  ownerOf: (index: Data) => number | undefined,
): void => {
  for (const access of accesses) {
    if (access.isWrite || access.index === undefined) continue;
    const owner = ownerOf(access.index);
    if (owner === access.node) continue;
    throw new TlaError(
      access.span,
      owner === undefined
        ? `node ${access.node} reads ${cellText(access)}, but no process has that identifier; give the resource an "owner" option`
        : `this label would wait in the middle: node ${access.node} reads ${cellText(access)}, which is on node ${owner}. A process can read only what its own node has received`,
    );
  }
};
