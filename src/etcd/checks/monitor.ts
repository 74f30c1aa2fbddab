/** Checks one simulated run against the spec: each committed state, and all that the gateways tell their clients. */
import { equalValues } from '../../refinement/values/index.js';
import { type Check, holds, violated } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { eventTypes, type KeyValue, type WatchResponse } from '../api/messages.js';
import {
  type EtcdSpec,
  eventsDue,
  keysAt,
  mayCancel,
  next,
  type SpecEvent,
  type SpecStep,
  type SpecWatch,
} from '../spec.js';
import { commandKinds, commandReply } from '../store/commands.js';
import { purge } from '../store/compaction.js';
import { isDeleting, removeDeleted } from '../store/deletions.js';
import { alarms, type EtcdState } from '../store/state.js';
import { CallChecker } from './call-checker.js';
import { LeaseChecker } from './lease-checker.js';
import { expectedOf, isExpected, mismatchOf } from './model/calls.js';
import { emptyModel, type Model, usedBytesOf, withBackground } from './model/space.js';
import { type Origin, origins } from './traced.js';
import { UnpackedStore } from './unpacked-store.js';

/** What a campaign must reach. */
export const etcdGoals = [
  'watch event',
  'watch resumed on another node',
  'watch progress',
  'watch compacted',
  'lease expired',
  'lease revoked',
] as const;

/** The model deletes and frees in one step, so a state stands for the one in which the store has finished both. */
const settled = (state: EtcdState): EtcdState => {
  const draft = { ...state };
  // The counts end these loops even if a faulty store makes no progress.
  for (let left = state.live.size; left > 0 && isDeleting(draft); left--) removeDeleted(draft);
  for (let left = draft.changes.size; left > 0 && draft.purgeFrom !== ''; left--) purge(draft, 0);
  return draft;
};

const summaryOfStore = ({ revision, compacted, live, leases, usedBytes, alarm }: EtcdState): object => ({
  ...{ revision, compacted, usedBytes, alarm },
  keys: [...live.values()],
  leases: [...leases.keys()],
});

const summaryOfModel = (model: Model): object => {
  const { revision, compacted, leases } = model.spec;
  return {
    ...{ revision, compacted, usedBytes: usedBytesOf(model), alarm: alarms[model.alarm] },
    keys: keysAt(model.spec, revision),
    leases: leases.map(({ id }) => id).sort(),
  };
};

/** Keeps the first violation. */
export class EtcdMonitor {
  readonly calls: CallChecker = new CallChecker((rule, evidence) => this.fail('NOT_AS_SPECIFIED', rule, evidence));
  /** The highest revision that any client has seen. */
  seen = 1;
  readonly counts: Record<string, number> = {};
  readonly leases: LeaseChecker = new LeaseChecker((rule, evidence) => this.fail('TTL_WRONG', rule, evidence));
  #verdict: Check = holds;
  #sequence = 0;
  #model = emptyModel;
  readonly #unpacked = new UnpackedStore();
  /** By lease, in simulated time. */
  readonly #promisedMs = new Map<string, number>();
  readonly #expiredMs = new Map<string, number>();

  get spec(): EtcdSpec {
    return this.#model.spec;
  }

  get hasFailed(): boolean {
    return E.isLeft(this.#verdict);
  }

  count(goal: (typeof etcdGoals)[number] | 'lease kept after an outage' | 'large delete in progress'): void {
    this.counts[goal] = (this.counts[goal] ?? 0) + 1;
  }

  /** `state` is durable on a quorum. */
  committed(state: EtcdState, nowMs: number): void {
    if (state.sequence <= this.#sequence) return;
    const origin = origins.get(state);
    if (origin === undefined) {
      this.fail('SPEC_MISMATCH', 'a replica installs only a state that another has committed', {
        sequence: state.sequence,
      });
      return;
    }
    this.committed(origin.before, nowMs);
    this.#sequence = state.sequence;
    const steps = this.#follow(origin, state);
    const { leases } = this.spec;
    for (const step of steps) this.#take(step, origin.timeMs, nowMs);
    if (state.outages && this.leases.stepped(leases, this.spec.leases, origin.timeMs, origin.pausedMs))
      this.count('lease kept after an outage');
    if (isDeleting(state)) this.count('large delete in progress');
    this.#compare(state, steps);
    const difference = this.#unpacked.follow(origin, state);
    if (difference) this.fail('SPEC_MISMATCH', 'the packed store equals an unpacked one', difference);
    this.calls.committed(this.#model, state, origin.executed?.command);
  }

  /** Checks a command's reply, and updates the parts of the model outside the spec. Returns the spec's steps. */
  #follow({ before, executed }: Origin, state: EtcdState): readonly SpecStep[] {
    const kind = commandKinds[executed?.command[0] ?? -1];
    if (executed === undefined || kind === undefined || kind === 'date') {
      this.#model = withBackground(this.#model, state);
      return [...before.deadlines.values()].filter((id) => !state.leases.has(id)).map((id) => ({ tag: 'expire', id }));
    }
    const [request, reply] = [executed.command.subarray(1), commandReply.decode(executed.reply)];
    const expected = expectedOf(this.#model, kind, request);
    if (!isExpected(kind, reply, expected))
      this.fail('SPEC_MISMATCH', "a command has the reply of etcd's model", mismatchOf(kind, request, reply, expected));
    this.#model = { ...this.#model, alarm: expected.alarm ?? this.#model.alarm };
    return expected.step ? [expected.step] : [];
  }

  #take(step: SpecStep, timeMs: number, nowMs: number): void {
    const { leases } = this.spec;
    const spec = next(this.spec, step, timeMs);
    if (spec) this.#model = { ...this.#model, spec };
    else this.fail('SPEC_STEP_REFUSED', "etcd's spec allows each step of the store", { step, timeMs, leases });
    if (step.tag === 'revoke') this.count('lease revoked');
    if (step.tag !== 'expire') return;
    this.count('lease expired');
    this.#expiredMs.set(step.id, nowMs);
  }

  #compare(state: EtcdState, steps: readonly SpecStep[]): void {
    const [store, spec] = [summaryOfStore(settled(state)), summaryOfModel(this.#model)];
    if (!equalValues(store, spec))
      this.fail('SPEC_MISMATCH', "the store has the revision, keys and leases of etcd's spec", { steps, store, spec });
  }

  /** A call that began when clients had seen the revision `seen` was answered with `revision`. */
  answered(seen: number, revision: number): void {
    if (revision < seen)
      this.fail('NOT_AS_SPECIFIED', 'a call sees every revision that a client saw before it began', {
        seen,
        revision,
      });
    this.seen = Math.max(this.seen, revision);
  }

  /** A client has read all keys at `revision`. */
  read(revision: number, found: readonly KeyValue[]): void {
    const expected = keysAt(this.spec, revision);
    if (!equalValues(found, expected))
      this.fail('NOT_AS_SPECIFIED', 'a read returns the keys of its revision', { revision, found, expected });
  }

  /** A watch has received events, a progress notification or its cancellation. */
  watched(watch: SpecWatch, revision: number, { events, canceled, compactRevision }: WatchResponse): void {
    this.seen = Math.max(this.seen, revision);
    if (canceled) {
      this.count('watch compacted');
      if (!mayCancel(this.spec, watch, compactRevision))
        this.fail('NOT_AS_SPECIFIED', 'a watch ends only if its next revision is compacted', {
          watch,
          compactRevision,
        });
      return;
    }
    this.count(events.length > 0 ? 'watch event' : 'watch progress');
    // A compaction may have removed the previous versions of its own revision's events.
    const expected =
      this.eventsOwed(watch, revision, events)?.map((event, i) =>
        event.kv.modRevision <= this.spec.compacted && !events[i]?.prevKv ? { ...event, prevKv: undefined } : event,
      ) ?? 'no response with this revision';
    if (!equalValues(events, expected))
      this.fail('NOT_AS_SPECIFIED', 'a watch receives each event once, in order, before any later revision', {
        watch,
        revision,
        found: events,
        expected,
      });
  }

  /**
   * The events that a watch must get up to `through`. A compaction may have removed a put whose own transaction deleted
   * the key, so such a put counts only if it was `found`.
   */
  eventsOwed(watch: SpecWatch, through: number, found: WatchResponse['events'] = []): readonly SpecEvent[] | undefined {
    return eventsDue(this.spec, watch, through)?.filter(({ type, kv: { key, modRevision } }) => {
      if (type !== eventTypes.put || modRevision > this.spec.compacted) return true;
      const last = this.spec.history[modRevision]?.events.findLast(({ kv }) => kv.key === key);
      if (last?.type !== eventTypes.delete) return true;
      return found.some((one) => one.type === type && one.kv?.key === key && one.kv.modRevision === modRevision);
    });
  }

  /** A client may rely on a lease until `untilMs`. */
  promised(lease: string, untilMs: number): void {
    this.#promisedMs.set(lease, Math.max(untilMs, this.#promisedMs.get(lease) ?? 0));
  }

  /** The verdict on the run. `slackMs` bounds the time that faulty clocks have gained. */
  judge(slackMs: number): Check {
    for (const [lease, expiredMs] of this.#expiredMs) {
      const promisedMs = this.#promisedMs.get(lease) ?? 0;
      if (expiredMs + slackMs < promisedMs)
        this.fail('TTL_WRONG', 'no lease expires before its TTL has passed in real time', {
          lease,
          expiredMs,
          promisedMs,
          slackMs,
        });
    }
    return this.#verdict;
  }

  fail(...violation: Parameters<typeof violated>): void {
    if (!this.hasFailed) this.#verdict = violated(...violation);
  }
}
