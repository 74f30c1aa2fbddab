/** Counts, lists and clears the keys of all owners as of one moment (README.md, "Key snapshots"). */

import { loopNowMs } from '../../../src/network/event-loop.js';
import { outageMessage } from '../../../src/redis/store.js';
import { E } from '../../../src/spec/prelude.js';
import { textOfKey } from '../shared/commands.js';
import { type OwnedRange, snapshotLimits } from '../shared/key-snapshots.js';
import {
  covers,
  type Failure,
  isTransient,
  lastPauseMs,
  ownersIn,
  type Pause,
  Pauses,
  partsOf,
  type Reports,
  type Result,
} from './pauses.js';
import type { Report, SnapshotPort, Step } from './snapshot-port.js';

type Take = (keys: readonly Uint8Array[]) => boolean;

/** A listing on each owner, and the number of commands that read it. */
interface Listing {
  readonly opened: Promise<Result<Pause>>;
  readers: number;
}

const allKeys: OwnedRange = { lo: new Uint8Array(), hi: null };

const renewalMs = snapshotLimits.listingMs / 5;

/** Each attempt to clear the store may pause its writers for seconds. */
const drainsMax = 4;

const reasons = {
  LAPSED: `the hosts could not all be paused within the limit of ${lastPauseMs} ms`,
  TOO_MANY_SNAPSHOTS: `a host has reached its limit of ${snapshotLimits.listings} concurrent KEYS commands, or of ${snapshotLimits.entries} with DBSIZE and FLUSHALL`,
  TOO_MANY_CHANGES: `the keys that one host gained or lost during KEYS exceed the limit of ${snapshotLimits.flippedBytes / 2 ** 20} MiB, which SCAN does not have`,
  timeout: 'the hosts did not answer within --resp-timeout',
  resting: 'earlier KEYS, DBSIZE and FLUSHALL commands of this gateway took all of --resp-timeout',
} as const;

const listingLapsed = `a host ended the listing, which it keeps for ${snapshotLimits.listingMs} ms after each renewal`;

const notDrained = `the keys that other clients kept adding could not be deleted within the limit of a pause, ${lastPauseMs} ms`;

const reasonOf = (failure: Failure): string => ('message' in failure ? failure.message : reasons[failure.tag]);

/** The error message of a command that only reads. */
const refusalOf = (failure: Failure): string =>
  failure.tag === 'outage' ? failure.message : outageMessage('TRYAGAIN', `${reasonOf(failure)}; nothing was executed`);

const keysIn = (owners: Reports): number => [...owners.values()].reduce((sum, { keys }) => sum + keys, 0);

/** The keys that start with `prefix`. */
const rangeOf = (prefix: Uint8Array): OwnedRange => {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  const hi = last < 0 ? null : Uint8Array.from(prefix.subarray(0, last + 1), (byte, i) => byte + Number(i === last));
  return { lo: prefix, hi };
};

/** The key space for all connections of a gateway. Equal commands that wait for their turn share one pause. */
export class KeySpace {
  readonly #port: SnapshotPort;
  readonly #pauses: Pauses;
  readonly #timeoutMs: number;
  /** Only a pause that has not begun can be shared. A running one may precede a write that was since acknowledged. */
  #nextCount: Promise<Result<Pause>> | undefined;
  /** By prefix. */
  readonly #nextListings = new Map<string, Listing>();

  constructor(port: SnapshotPort, timeoutMs: number, newId: () => number) {
    this.#port = port;
    this.#pauses = new Pauses(port, timeoutMs, newId);
    this.#timeoutMs = timeoutMs;
  }

  /** The number of stored keys, or an error message. A sole owner is not paused. */
  async count(): Promise<number | string> {
    const deadlineMs = loopNowMs() + this.#timeoutMs;
    const survey = await this.#pauses.survey(allKeys);
    if (E.isLeft(survey)) return refusalOf(survey.left);
    const owners = ownersIn(survey.right.reports);
    if (owners.size === 1 && covers(owners, allKeys)) return keysIn(owners);
    const finish = (pause: Pause) => this.#pauses.tell(pause, 'resume');
    this.#nextCount ??= this.#pauses.whilePaused({ range: allKeys, step: 'pause', deadlineMs, finish }, () => {
      this.#nextCount = undefined;
    });
    const counted = await this.#nextCount;
    return E.isLeft(counted) ? refusalOf(counted.left) : keysIn(counted.right.owners);
  }

  /** As `StoreSession.listKeys`. The owners are paused only until each has started its listing. */
  async list(prefix: Uint8Array, take: Take): Promise<string | undefined> {
    const listing = this.#nextListings.get(textOfKey(prefix)) ?? this.#open(prefix);
    this.#nextListings.set(textOfKey(prefix), listing);
    listing.readers++;
    const opened = await listing.opened;
    if (E.isLeft(opened)) return refusalOf(opened.left);
    const failure = await this.#readPages(opened.right, take);
    if (--listing.readers === 0) this.#pauses.release(opened.right);
    return failure && refusalOf(failure.tag === 'LAPSED' ? { tag: 'message', message: listingLapsed } : failure);
  }

  /**
   * Empties the store with `deleteEach`, which scans it once and returns any error message. A RENAME or a move can
   * carry a value behind a scan, so the last scan runs while the owners take only deletes.
   */
  async clear(deleteEach: () => Promise<string | undefined>): Promise<string | undefined> {
    const finish = async (pause: Pause): Promise<Result<Pause>> => {
      const message = keysIn(pause.owners) > 0 ? await deleteEach() : undefined;
      return message === undefined ? this.#pauses.tell(pause, 'resume') : E.left({ tag: 'message', message });
    };
    for (let drains = 1; ; drains++) {
      const message = await deleteEach();
      if (message !== undefined) return message;
      const deadlineMs = loopNowMs() + this.#timeoutMs;
      const drained = await this.#pauses.attempt({ range: allKeys, step: 'drain', deadlineMs, finish }, drains);
      if (!E.isLeft(drained)) return undefined;
      const failure = drained.left;
      if (!isTransient(failure) || drains === drainsMax)
        return failure.tag === 'LAPSED' ? notDrained : reasonOf(failure);
    }
  }

  #open(prefix: Uint8Array): Listing {
    const deadlineMs = loopNowMs() + this.#timeoutMs;
    const finish = (pause: Pause) => this.#pauses.tell(pause, 'list');
    const onTurn = (): void => void this.#nextListings.delete(textOfKey(prefix));
    const opened = this.#pauses.whilePaused({ range: rangeOf(prefix), step: 'pause', deadlineMs, finish }, onTurn);
    return { opened, readers: 0 };
  }

  /** Reads each range from the host that owned it during the pause, wherever it has moved since. */
  async #readPages(pause: Pause, take: Take): Promise<Failure | undefined> {
    let renewedMs = loopNowMs();
    for (const { lo, hi, host } of partsOf(pause.owners)) {
      for (let from: Uint8Array | null = lo; from !== null;) {
        if (loopNowMs() - renewedMs >= renewalMs) {
          renewedMs = loopNowMs();
          const renewed = await this.#pauses.tell(pause, 'list');
          if (E.isLeft(renewed)) return renewed.left;
        }
        const page: Result<Report> = await this.#page(host, from, { id: pause.id, step: 'page', hi, until: 0 });
        if (E.isLeft(page)) return page.left;
        if (!take(page.right.snapshot.listed)) return undefined;
        from = page.right.next;
      }
    }
    return undefined;
  }

  async #page(owner: number, from: Uint8Array, request: Step): Promise<Result<Report>> {
    const pages: Report[] = [];
    const requestFor = (host: number) => (host === owner ? request : undefined);
    const onReport = (_: number, report: Report): boolean => pages.push(report) > 0;
    const ending = await this.#port.ask({ from, requestFor, onReport }, this.#timeoutMs);
    const [page] = pages;
    if (page === undefined) return E.left(this.#pauses.failureOf(ending) ?? { tag: 'timeout' });
    const { verdict } = page.snapshot;
    return verdict === 'done' ? E.right(page) : E.left({ tag: verdict });
  }
}
