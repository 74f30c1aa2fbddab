/**
 * Lets a transaction wait for its tag. A range moves in pieces, so the keys of a moving tag are on two hosts for a
 * while, and their hosts answer `KEYS_APART` just as for keys that will never be together.
 */
import { eventLoop } from '../../../src/network/event-loop.js';
import type { Transport } from '../../../src/network/transport.js';
import { E } from '../../../src/spec/prelude.js';
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import type { KvMessage } from '../shared/messages.js';
import { boundAfter } from '../shared/tags.js';
import { covers, movesUnderWay, ownedParts } from './coverage.js';
import { type ClientOptions, openClientTransport } from './port.js';
import { type HostStatus, type Pages, pagesUntil, statusOver } from './status.js';

/** Only the owners of a tag's keys can move them, so the other hosts' statuses do not matter once these are known. */
const stateOf = (statuses: readonly HostStatus[], prefix: string): 'whole' | 'split' | 'moving' | 'unknown' => {
  const end = boundAfter(prefix);
  const isMoving = movesUnderWay(statuses).some(
    ({ next, hi }) => next !== null && textOfKey(next) < end && (hi === null || textOfKey(hi) > prefix),
  );
  if (isMoving) return 'moving';
  const parts = ownedParts(statuses, prefix, end);
  // Hosts answer at different moments. A gap or an overlap means that a piece was in transit meanwhile.
  const isAtRest = covers(parts, prefix, end) && parts.every(({ lo }, i) => i === 0 || lo === parts[i - 1]?.hi);
  if (!isAtRest) return 'unknown';
  return new Set(parts.map(({ owner }) => owner)).size > 1 ? 'split' : 'whole';
};

/** Whether the tag with this prefix has several owners, and no move is about to change that. */
export const staysSplit = (statuses: readonly HostStatus[], prefix: string): boolean =>
  stateOf(statuses, prefix) === 'split';

/** Resolves to whether a transaction on the tag with this prefix may succeed if it is repeated. */
export type TagProbe = (prefix: string) => Promise<boolean>;

/** A group needs time to elect a leader. */
export const statusTimeoutMsOf = ({ groups }: ClientOptions): number => (groups === undefined ? 1000 : 3000);

/** How long transactions share the answer of a probe. */
export const sharedMs = 100;

const statusesIn = (pages: Pages): readonly HostStatus[] =>
  [...pages].map(([address, answer]) => ({ address, answer, standing: undefined }));

/** It waits only for the tag's owners, so that a host which is down does not delay the failure of a transaction. */
const isSplitOver = async (
  transport: Transport<KvMessage>,
  cluster: ClientOptions,
  prefix: string,
): Promise<boolean> => {
  const timeoutMs = statusTimeoutMsOf(cluster);
  const isKnown = (pages: Pages): boolean => stateOf(statusesIn(pages), prefix) !== 'unknown';
  const pages = await pagesUntil(transport, cluster.hosts, { from: bytesOfKey(prefix), timeoutMs }, isKnown);
  const needsMorePages =
    !isKnown(pages) && [...pages.values()].some(({ next }) => next !== null && textOfKey(next) < boundAfter(prefix));
  return staysSplit(needsMorePages ? await statusOver(transport, cluster.hosts, timeoutMs) : statusesIn(pages), prefix);
};

/** A probe that asks the hosts through a socket of its own. */
export const tagProbeOf = (cluster: ClientOptions): TagProbe => {
  const rounds = new Map<string, Promise<boolean>>();
  const ask = async (prefix: string): Promise<boolean> => {
    const opened = await openClientTransport(cluster);
    if (E.isLeft(opened)) return false;
    return !(await isSplitOver(opened.right, cluster, prefix).finally(() => opened.right.close()));
  };
  return (prefix) => {
    const round =
      rounds.get(prefix) ?? ask(prefix).finally(() => setTimeout(() => rounds.delete(prefix), sharedMs).unref());
    rounds.set(prefix, round);
    return round;
  };
};

/** The pauses between two attempts double between these bounds. */
const pauseMs = { first: 10, last: 160 };

/** A transaction whose first attempt has failed with `KEYS_APART`. */
export interface ApartTransaction<A> {
  /** Resolves to whether the keys may come together. */
  readonly probe: () => Promise<boolean>;
  /** On the clock of `eventLoop`. */
  readonly deadlineMs: number;
  /** Returns `undefined` if the keys are apart again. */
  readonly attempt: (leftMs: number) => Promise<A | undefined>;
  /** Whether another attempt is allowed. */
  readonly mayRepeat: () => boolean;
}

const probeBy = (probe: () => Promise<boolean>, deadlineMs: number): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(true), Math.min(deadlineMs - eventLoop.nowMs(), 2 ** 31 - 1));
    probe()
      .then(resolve, reject)
      .finally(() => clearTimeout(timer));
  });

/** Repeats the transaction while its keys move. If the result is `split` or `moving`, nothing was executed. */
export const repeatWhileMoving = async <A extends object>({
  probe,
  deadlineMs,
  attempt,
  mayRepeat,
}: ApartTransaction<A>): Promise<A | 'split' | 'moving'> => {
  for (let ms = pauseMs.first; ; ms = Math.min(2 * ms, pauseMs.last)) {
    if (!(await probeBy(probe, deadlineMs))) return 'split';
    // An attempt without time for its reply would turn a certain failure into an unknown outcome.
    if (eventLoop.nowMs() + ms + pauseMs.last > deadlineMs) return 'moving';
    await new Promise<void>((resolve) => setTimeout(resolve, ms));
    if (!mayRepeat()) return 'moving';
    const result = await attempt(Math.max(1, Math.ceil(deadlineMs - eventLoop.nowMs())));
    if (result !== undefined) return result;
  }
};
