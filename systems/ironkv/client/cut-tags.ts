/** Finds the tags that a cancelled move has left on two hosts. A piece ends at any key, also inside a tag. */
import { textOfKey } from '../shared/commands.js';
import { tagAround } from '../shared/tags.js';
import type { HostStatus } from './status.js';

/** The keys from `prefix` up to `bound` have reached the recipient, and the rest of the tag has stayed. */
export interface CutTag {
  readonly prefix: string;
  readonly bound: string;
}

/** The cut that a move of keys below `hi` to the host `recipient` has left in the map of its `sender`, if any. */
export const cutBy = ({ answer }: HostStatus, recipient: number, hi: Uint8Array | null): CutTag | undefined => {
  const ranges = answer?.ranges ?? [];
  const last = ranges.findLastIndex(({ lo }) => hi === null || Buffer.compare(lo, hi) < 0);
  const [sent, kept] = [ranges[last - 1], ranges[last]];
  if (sent?.host !== recipient || kept?.load == null) return undefined;
  const bound = textOfKey(kept.lo);
  const prefix = tagAround(bound);
  return prefix === undefined ? undefined : { prefix, bound };
};
