/** Chains the results of requests into one digest. States store these digests, so the functions must never change. */
import type { ResultHistory } from '../../spec/result-history.js';
import { bytesOfValue } from '../values/footprint.js';
import { differenceDigest } from './difference-digest.js';
import { everyTurn, leafDigest } from './value-digest.js';

/** Every replica hashes the first state in one step, at the same log entry, so a larger one would stall the cluster. */
export const firstStateBytesMax = 16 * 2 ** 20;

/** The history that starts at `covered`. Replicas may differ already, so its digest covers that value. */
export const historyFrom = (covered: unknown): ResultHistory => ({
  digest: differenceDigest(undefined, covered),
  request: 'the first state',
});

/** Like `historyFrom`, for a state whose size is not known. */
export const firstHistory = (state: unknown): ResultHistory =>
  historyFrom({ state: bytesOfValue(state, firstStateBytesMax) <= firstStateBytesMax ? state : undefined });

const pair = new Float64Array(2);
const pairBytes = new Uint8Array(pair.buffer);
const pairView = new DataView(pair.buffer);

/** Unlike a sum, this depends on the order, so that two errors cannot cancel each other. */
const chained = (digest: number, next: number): number => {
  pairView.setFloat64(0, digest);
  pairView.setFloat64(8, next);
  return leafDigest(pairBytes, 0, everyTurn);
};

/** A history after one more request. `change` is the `differenceDigest` of its states. */
export const extendedHistory = (
  { digest }: Pick<ResultHistory, 'digest'>,
  change: number,
  request: string,
  reply?: string | Uint8Array,
): ResultHistory => ({ digest: chained(chained(digest, change), leafDigest(reply, 0, everyTurn)), request });
