/**
 * MGET and EXISTS on a sharded store, as of one moment. One request reads the *pivot*, which is some keys of one owner.
 * The other keys are read one by one, and must have the same versions before and after all that. They then held their
 * values when the pivot was read. Keys that keep changing become the pivot, so they cause no further conflict.
 */
import { type Command, type Outcome, textOfKey } from '../../key-value/commands.js';
import { eventLoop } from '../../network/event-loop.js';
import type { StoreAt } from '../backing.js';
import { type ExecutionIo, outageOf, splitAdvice, storeError, tooLargeReply } from '../execution.js';
import type { Plan } from '../plans.js';
import { errorReply, type Reply } from '../resp-reply.js';
import type { StoreFailure, StoreSettlement, StoreSettlements, StoreVersions } from '../store.js';
import { ShardedSession } from './session.js';

/** The connection's part in a read. */
export type ReadIo = Pick<ExecutionIo, 'replyBytesMax' | 'inAnyOrder'>;

/** After this many conflicts, the gateway's plain writes to the keys wait for the read. */
const conflictsBeforeHold = 2;

/** A read may stall, for example if its client does not read. The writes then wait only for this long. */
const holdMsMax = 1000;

/** A read gives up once it has had this many conflicts, and has also taken this long. */
const giveUpAfter = { conflicts: 10, ms: 10_000 };

const contended = errorReply(
  `ERR CONFLICT: clients of other gateways kept changing the keys during the read; nothing was executed. ${splitAdvice}`,
);

const tooLarge: StoreFailure = { tag: 'failed', error: { message: 'the values exceed the limit of a reply' } };

/** One key. `outcome` was read after the key had `version`. */
interface Entry {
  readonly read: Command;
  /** How often the command names the key. */
  uses: number;
  version?: number | undefined;
  outcome?: Outcome | undefined;
}

type Attempt = 'consistent' | 'not at once' | 'no versions' | StoreFailure | { readonly changed: readonly Entry[] };

const bytesOf = (outcome: Outcome | undefined): number => (outcome?.tag === 'value' ? (outcome.value?.length ?? 0) : 0);

class SnapshotRead {
  readonly #plan: Plan;
  readonly #at: StoreAt;
  readonly #io: ReadIo;
  readonly #entries = new Map<string, Entry>();
  #replyBytes = 0;
  #cancelHoldTimer: (() => void) | undefined;

  constructor(plan: Plan, at: StoreAt, io: ReadIo) {
    this.#plan = plan;
    this.#at = at;
    this.#io = io;
    for (const read of plan.commands) {
      const entry = this.#entries.get(textOfKey(read.key)) ?? { read, uses: 0 };
      entry.uses++;
      this.#entries.set(textOfKey(read.key), entry);
    }
  }

  async run(): Promise<Reply> {
    const { commands, reply } = this.#plan;
    const startMs = eventLoop.nowMs();
    let pivot = this.#pivotFor([...this.#entries.values()]);
    for (let conflicts = 0; conflicts < giveUpAfter.conflicts || eventLoop.nowMs() - startMs < giveUpAfter.ms;) {
      const result = await this.#attempt(pivot);
      if (result === 'consistent')
        return reply(commands.map(({ key }) => this.#entries.get(textOfKey(key))?.outcome as Outcome));
      if (result === 'no versions') return this.#asTransaction();
      if (result === 'not at once') pivot = pivot.slice(0, 1);
      else if ('tag' in result) return result === tooLarge ? tooLargeReply : storeError(result);
      else {
        if (++conflicts >= conflictsBeforeHold && this.#cancelHoldTimer === undefined) await this.#hold();
        pivot = this.#pivotFor(result.changed);
      }
    }
    return contended;
  }

  /** Lets the writes go on. */
  readonly release = (): void => {
    this.#cancelHoldTimer?.();
    this.#cancelHoldTimer = undefined;
    this.#at.holds.leave();
  };

  async #hold(): Promise<void> {
    await this.#at.holds.enter(this.#plan.commands.map(({ key }) => key));
    this.#cancelHoldTimer = eventLoop.setTimeout(this.release, holdMsMax);
  }

  /** The keys of the owner that has most of `wanted`, starting with one of those. */
  #pivotFor(wanted: readonly Entry[]): readonly Entry[] {
    const { session, store } = this.#at;
    if (store.readsAtOnce?.() !== true) return wanted.slice(0, 1);
    const ownerOf = ({ read }: Entry): number => (session instanceof ShardedSession ? session.ownerOf(read.key) : 0);
    const counts = new Map<number, number>();
    let best = { first: wanted[0] as Entry, count: 0 };
    for (const entry of wanted) {
      const count = (counts.get(ownerOf(entry)) ?? 0) + 1;
      counts.set(ownerOf(entry), count);
      if (count > best.count) best = { first: entry, count };
    }
    const { first } = best;
    const owner = ownerOf(first);
    return [first, ...[...this.#entries.values()].filter((entry) => entry !== first && ownerOf(entry) === owner)];
  }

  async #attempt(pivot: readonly Entry[]): Promise<Attempt> {
    const inPivot = new Set(pivot);
    const others = [...this.#entries.values()].filter((entry) => !inPivot.has(entry));
    for (const entry of pivot) this.#forget(entry, undefined);
    const unversioned = others.filter(({ version }) => version === undefined);
    const before = await this.#versionsOf(unversioned);
    if (!Array.isArray(before)) return before;
    for (const [i, entry] of unversioned.entries()) this.#forget(entry, before[i]);
    const unread = others.filter(({ outcome }) => outcome === undefined);
    const failures = await Promise.all(
      pivot.length === 1 ? [this.#readEach([...unread, ...pivot])] : [this.#readEach(unread), this.#readAtOnce(pivot)],
    );
    const failure = failures.find((one) => one !== undefined);
    if (failure !== undefined) return failure;
    const after = await this.#versionsOf(others);
    if (!Array.isArray(after)) return after;
    const changed: Entry[] = [];
    for (const [i, entry] of others.entries()) {
      if (entry.version === after[i]) continue;
      this.#forget(entry, after[i]);
      changed.push(entry);
    }
    return changed.length === 0 ? 'consistent' : { changed };
  }

  async #versionsOf(entries: readonly Entry[]): Promise<number[] | 'no versions' | StoreFailure> {
    const { session } = this.#at;
    const ask = ({ read }: Entry): Promise<StoreVersions> =>
      new Promise((resolve) => {
        if (session.versions === undefined) resolve({ tag: 'versions', versions: null });
        else session.versions([read.key], resolve);
      });
    const versions: number[] = [];
    for (const found of await Promise.all(this.#io.inAnyOrder(() => entries.map(ask)))) {
      if (found.tag === 'failed') return found;
      if (found.versions === null) return 'no versions';
      versions.push(found.versions[0] as number);
    }
    return versions;
  }

  async #readEach(entries: readonly Entry[]): Promise<StoreFailure | undefined> {
    // The callback counts a value at once, because the next reads are sent only if the connection has room.
    const ask = (entry: Entry): Promise<StoreFailure | undefined> =>
      new Promise((resolve) =>
        this.#at.session.request(entry.read, (ended: StoreSettlement) =>
          resolve(ended.tag === 'failed' ? ended : this.#keep(entry, ended.outcome)),
        ),
      );
    return (await Promise.all(this.#io.inAnyOrder(() => entries.map(ask)))).find((one) => one !== undefined);
  }

  async #readAtOnce(entries: readonly Entry[]): Promise<StoreFailure | 'not at once' | undefined> {
    const reads = entries.map(({ read }) => read);
    const ended = await new Promise<StoreSettlements>((resolve) =>
      this.#io.inAnyOrder(() => this.#at.session.all(reads, [], resolve, { isOptional: true })),
    );
    if (ended.tag === 'failed') return ended.isNotAtomic === true ? 'not at once' : ended;
    return entries.map((entry, i) => this.#keep(entry, ended.outcomes?.[i])).find((one) => one !== undefined);
  }

  /** Without versions, only a transaction is atomic, and it needs a common owner. */
  async #asTransaction(): Promise<Reply> {
    const { commands, reply } = this.#plan;
    const ended = await new Promise<StoreSettlements>((resolve) => this.#at.session.all(commands, [], resolve));
    return ended.tag === 'failed' ? storeError(ended) : reply(ended.outcomes ?? []);
  }

  #keep(entry: Entry, outcome: Outcome | undefined): StoreFailure | undefined {
    this.#replyBytes += entry.uses * bytesOf(outcome);
    if (this.#replyBytes > this.#io.replyBytesMax) return tooLarge;
    entry.outcome = outcome;
    if (bytesOf(outcome) > 0) this.#at.reads.add(bytesOf(outcome));
    return undefined;
  }

  #forget(entry: Entry, version: number | undefined): void {
    const bytes = bytesOf(entry.outcome);
    this.#replyBytes -= entry.uses * bytes;
    if (bytes > 0) this.#at.reads.add(-bytes);
    entry.outcome = undefined;
    entry.version = version;
  }
}

/** Executes a plan of reads, each key in one way. The connection's later commands must wait for the reply. */
export const readSnapshot = async (plan: Plan, at: StoreAt, io: ReadIo): Promise<Reply> => {
  const outage = outageOf(plan, at.session);
  if (outage !== undefined) return storeError(outage);
  const read = new SnapshotRead(plan, at, io);
  return read.run().finally(read.release);
};
