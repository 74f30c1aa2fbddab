/** Counts a cluster's keys, also while ranges move. */
import { E } from '../../../src/spec/prelude.js';
import { ownedParts, silentHosts } from './coverage.js';
import type { ClientOptions } from './port.js';
import { askStatus, type HostAnswer, type HostStatus } from './status.js';

/** Counts the keys from `lo` up to `hi` by listing them. Resolves to `undefined` if that fails. */
export type RangeCounter = (lo: string, hi: string | null) => Promise<number | undefined>;

/** Each range's count fits its bounds, even if the map changed between two pages. Without host code, these are 0. */
const keysOf = ({ ranges, keys }: HostAnswer): number =>
  ranges.reduce((sum, { load }) => sum + (load?.keys ?? 0), 0) || keys;

/**
 * Adds up the hosts' counts. A piece in transit is in none of them, and a piece that moved between two answers may be
 * in two, so `countIn` corrects the sum for each range that does not have exactly one owner.
 */
export const keysAmong = async (
  statuses: readonly HostStatus[],
  countIn: RangeCounter,
): Promise<number | undefined> => {
  if (silentHosts(statuses).length > 0) return undefined;
  let total = statuses.reduce((sum, { answer }) => sum + (answer === undefined ? 0 : keysOf(answer)), 0);
  const changes = new Map([['', 0]]);
  for (const { lo, hi } of ownedParts(statuses, '', null)) {
    changes.set(lo, (changes.get(lo) ?? 0) + 1);
    if (hi !== null) changes.set(hi, (changes.get(hi) ?? 0) - 1);
  }
  const bounds = [...changes.keys()].sort();
  let claims = 0;
  for (const [i, lo] of bounds.entries()) {
    claims += changes.get(lo) ?? 0;
    const keys = claims === 1 ? 0 : await countIn(lo, bounds[i + 1] ?? null);
    if (keys === undefined) return undefined;
    total += (1 - claims) * keys;
  }
  return Math.max(0, total);
};

/** The total number of keys on all hosts, or `undefined` if a host does not answer. */
export const countKeys = async (
  cluster: ClientOptions,
  timeoutMs: number,
  countIn: RangeCounter,
): Promise<number | undefined> => {
  // Uses a separate socket, so that status replies do not mix with replies to requests.
  const statuses = await askStatus(cluster, timeoutMs);
  return E.isLeft(statuses) ? undefined : keysAmong(statuses.right, countIn);
};
