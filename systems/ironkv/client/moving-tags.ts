/**
 * Lets a transaction wait for its tag. A range moves in pieces, so the keys of a moving tag are on two hosts for a
 * while, and their hosts answer `KEYS_APART` just as for keys that will never be together.
 */
import { eventLoop } from '../../../src/network/event-loop.js';
import { E } from '../../../src/spec/prelude.js';
import { textOfKey } from '../shared/commands.js';
import { boundAfter } from '../shared/tags.js';
import { covers, movesUnderWay, ownedParts } from './coverage.js';
import type { ClientOptions } from './port.js';
import { askStatus, type HostStatus } from './status.js';

/** Whether the tag with this prefix has several owners, and no move is about to change that. */
export const staysSplit = (statuses: readonly HostStatus[], prefix: string): boolean => {
  const end = boundAfter(prefix);
  const parts = ownedParts(statuses, prefix, end);
  // Hosts answer at different moments. A gap or an overlap means that a piece was in transit meanwhile.
  const isAtRest = covers(parts, prefix, end) && parts.every(({ lo }, i) => i === 0 || lo === parts[i - 1]?.hi);
  const isMoving = movesUnderWay(statuses).some(
    ({ next, hi }) => next !== null && textOfKey(next) < end && (hi === null || textOfKey(hi) > prefix),
  );
  return isAtRest && !isMoving && new Set(parts.map(({ owner }) => owner)).size > 1;
};

/** Resolves to whether a transaction on the tag with this prefix may succeed if it is repeated. */
export type TagProbe = (prefix: string) => Promise<boolean>;

/** A group needs time to elect a leader. */
const statusTimeoutMs = { hosts: 1000, groups: 3000 };

/** How long transactions that wait for a move share one round of statuses. */
const sharedMs = 100;

/** A probe that asks the hosts through a socket of its own. */
export const tagProbeOf = (cluster: ClientOptions): TagProbe => {
  let round: Promise<readonly HostStatus[] | undefined> | undefined;
  let expiresMs = Infinity;
  const ask = async (): Promise<readonly HostStatus[] | undefined> => {
    expiresMs = Infinity;
    const asked = await askStatus(cluster, statusTimeoutMs[cluster.groups === undefined ? 'hosts' : 'groups']);
    const statuses = E.isRight(asked) ? asked.right : undefined;
    expiresMs = movesUnderWay(statuses ?? []).length > 0 ? eventLoop.nowMs() + sharedMs : -Infinity;
    return statuses;
  };
  return async (prefix) => {
    if (round === undefined || eventLoop.nowMs() > expiresMs) round = ask();
    const statuses = await round;
    return statuses !== undefined && !staysSplit(statuses, prefix);
  };
};

/** The pauses between two attempts double between these bounds. */
const pauseMs = { first: 10, last: 160 };

/** A transaction on one tag whose first attempt has failed with `KEYS_APART`. */
export interface ApartTransaction<A> {
  readonly prefix: string;
  /** On the clock of `eventLoop`. */
  readonly deadlineMs: number;
  /** Returns `undefined` if the keys are apart again. */
  readonly attempt: (leftMs: number) => Promise<A | undefined>;
  /** Whether another attempt is allowed. */
  readonly mayRepeat: () => boolean;
}

const probeBy = (probe: TagProbe, prefix: string, deadlineMs: number): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(true), Math.min(deadlineMs - eventLoop.nowMs(), 2 ** 31 - 1));
    probe(prefix)
      .then(resolve, reject)
      .finally(() => clearTimeout(timer));
  });

/** Repeats the transaction while its tag moves. If the result is `split` or `moving`, nothing was executed. */
export const repeatWhileMoving = async <A extends object>(
  probe: TagProbe,
  { prefix, deadlineMs, attempt, mayRepeat }: ApartTransaction<A>,
): Promise<A | 'split' | 'moving'> => {
  for (let ms = pauseMs.first; ; ms = Math.min(2 * ms, pauseMs.last)) {
    if (!(await probeBy(probe, prefix, deadlineMs))) return 'split';
    // An attempt without time for its reply would turn a certain failure into an unknown outcome.
    if (eventLoop.nowMs() + ms + pauseMs.last > deadlineMs) return 'moving';
    await new Promise<void>((resolve) => setTimeout(resolve, ms));
    if (!mayRepeat()) return 'moving';
    const result = await attempt(Math.max(1, Math.ceil(deadlineMs - eventLoop.nowMs())));
    if (result !== undefined) return result;
  }
};
