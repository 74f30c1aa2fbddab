/** Checks that no state transfer fails its verification. A node would hide that by fetching another copy. */
import type { NodeHealth } from '../../../refinement/health.js';
import { type Check, holds, violated } from '../../../spec/check.js';

/** A node's health keeps its discarded copies, so a look after this many of its steps is enough. */
export const copyCheckSteps = 16;

export const copiesMatch = (health: NodeHealth | undefined): Check => {
  const copy = health?.discardedCopies?.find(({ reason }) => reason === 'differs');
  return copy === undefined
    ? holds
    : violated('COPY_DIFFERS', 'a copy of the state equals its original', { sender: copy.from });
};
