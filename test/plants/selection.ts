/** Which plants a CI run replays: a share that rotates with the revision, and the changed ones within a budget. */
import { createHash } from 'node:crypto';

/** The `index`-th of `count` parts, from 1. */
export interface Share {
  readonly index: number;
  readonly count: number;
}

/** A plant as the selection sees it. */
export interface Candidate {
  readonly name: string;
  /** The estimated cost of a replay, in simulated steps. */
  readonly cost: number;
  readonly changed: boolean;
}

/** What a CI run does. No plant is in two of the lists. */
export interface Selection<C> {
  readonly rotating: readonly C[];
  readonly changed: readonly C[];
  /** Changed plants that exceed the budget. Another revision picks other ones. */
  readonly deferred: readonly C[];
}

const shareCount = 60;

const hashOf = (text: string): number => createHash('sha256').update(text).digest().readUInt32BE(0);

/** The share that `setting` names as I/N, or else the one of the revision. */
export const shareOf = (setting: string | undefined, revision: string): Share => {
  if (setting === undefined || setting === '') return { index: (hashOf(revision) % shareCount) + 1, count: shareCount };
  const [, index = 0, count = 0] = (/^(\d+)\/(\d+)$/.exec(setting) ?? []).map(Number);
  if (index >= 1 && index <= count) return { index, count };
  throw new Error(`IRONKEEL_PLANT_SHARE is "${setting}", but must be I/N with I from 1 to N, such as 3/${shareCount}.`);
};

/** Every `count`-th item. */
export const inShare = <A>(items: readonly A[], { index, count }: Share): readonly A[] =>
  items.filter((_, i) => i % count === index - 1);

/** Selects the share, and changed plants up to `budget`, in an order that depends on the revision. */
export const select = <C extends Candidate>(
  candidates: readonly C[],
  share: Share,
  revision: string,
  budget: number,
): Selection<C> => {
  const rotating = inShare(candidates, share);
  const rankOf = ({ name }: C): number => hashOf(`${revision} ${name}`);
  const waiting = candidates.filter((one) => one.changed && !rotating.includes(one));
  const changed: C[] = [];
  const deferred: C[] = [];
  let spent = 0;
  for (const one of waiting.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    (spent < budget ? changed : deferred).push(one);
    spent += one.cost;
  }
  return { rotating, changed, deferred };
};
