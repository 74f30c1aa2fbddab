/** Checks one simulated run against the spec: each committed state, and all that the gateways tell their clients. */
import { equalValues } from '../../refinement/values/index.js';
import { type Check, holds, violated } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { eventTypes, type KeyValue, type WatchResponse } from '../api/messages.js';
import { type EtcdSpec, eventsDue, init, keysAt, mayCancel, next, type SpecEvent, type SpecWatch } from '../spec.js';
import type { EtcdState } from '../store/state.js';
import { origins, specPut } from './traced.js';

const putOf = (kv: KeyValue): SpecEvent => ({ ...specPut(kv), revision: kv.modRevision });

/** What a campaign must reach. */
export const etcdGoals = [
  'watch event',
  'watch resumed on another node',
  'watch progress',
  'watch compacted',
  'lease expired',
  'lease revoked',
] as const;

/** Keeps the first violation. */
export class EtcdMonitor {
  spec: EtcdSpec = init;
  /** The highest revision that any client has seen. */
  seen = 1;
  readonly counts: Record<string, number> = {};
  #verdict: Check = holds;
  #sequence = 0;
  /** By lease, in simulated time. */
  readonly #promisedMs = new Map<string, number>();
  readonly #expiredMs = new Map<string, number>();

  get hasFailed(): boolean {
    return E.isLeft(this.#verdict);
  }

  count(goal: (typeof etcdGoals)[number]): void {
    this.counts[goal] = (this.counts[goal] ?? 0) + 1;
  }

  /** A replica has made `state` durable. */
  committed(state: EtcdState, nowMs: number): void {
    if (state.sequence <= this.#sequence) return;
    const origin = origins.get(state);
    if (origin === undefined) {
      this.#fail('SPEC_MISMATCH', 'a replica installs only a state that another has committed', {
        sequence: state.sequence,
      });
      return;
    }
    const { before, steps, timeMs } = origin;
    this.committed(before, nowMs);
    this.#sequence = state.sequence;
    for (const step of steps) {
      const after = next(this.spec, step, timeMs);
      if (after === undefined)
        this.#fail('SPEC_STEP_REFUSED', "etcd's spec allows each step of the store", {
          step,
          timeMs,
          leases: this.spec.leases,
        });
      this.spec = after ?? this.spec;
      if (step.tag === 'revoke') this.count('lease revoked');
      if (step.tag !== 'expire') continue;
      this.count('lease expired');
      this.#expiredMs.set(step.id, nowMs);
    }
    const { revision, leases } = this.spec;
    const store = {
      revision: state.revision,
      keys: [...state.live.values()].map(putOf),
      leases: [...state.leases.keys()],
    };
    const spec = { revision, keys: keysAt(this.spec, revision), leases: leases.map(({ id }) => id).sort() };
    if (!equalValues(store, spec))
      this.#fail('SPEC_MISMATCH', "the store has the revision, keys and leases of etcd's spec", { steps, store, spec });
  }

  /** A call that began when clients had seen the revision `seen` was answered with `revision`. */
  answered(seen: number, revision: number): void {
    if (revision < seen)
      this.#fail('NOT_AS_SPECIFIED', 'a call sees every revision that a client saw before it began', {
        seen,
        revision,
      });
    this.seen = Math.max(this.seen, revision);
  }

  /** A client has read all keys at `revision`. */
  read(revision: number, kvs: readonly KeyValue[]): void {
    const [found, expected] = [kvs.map(putOf), keysAt(this.spec, revision)];
    if (!equalValues(found, expected))
      this.#fail('NOT_AS_SPECIFIED', 'a read returns the keys of its revision', { revision, found, expected });
  }

  /** A watch has received events, a progress notification or its cancellation. */
  watched(watch: SpecWatch, revision: number, { events, canceled, compactRevision }: WatchResponse): void {
    this.seen = Math.max(this.seen, revision);
    if (canceled) {
      this.count('watch compacted');
      if (!mayCancel(this.spec, watch, compactRevision))
        this.#fail('NOT_AS_SPECIFIED', 'a watch ends only if its next revision is compacted', {
          watch,
          compactRevision,
        });
      return;
    }
    this.count(events.length > 0 ? 'watch event' : 'watch progress');
    const found = events.map(
      ({ type, kv }) => kv && { ...putOf(kv), ...(type === eventTypes.delete && { value: null }) },
    );
    const expected = eventsDue(this.spec, watch, revision) ?? 'no response with this revision';
    if (!equalValues(found, expected))
      this.#fail('NOT_AS_SPECIFIED', 'a watch receives each event once, in order, before any later revision', {
        watch,
        revision,
        found,
        expected,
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
        this.#fail('TTL_WRONG', 'no lease expires before its TTL has passed in real time', {
          lease,
          expiredMs,
          promisedMs,
          slackMs,
        });
    }
    return this.#verdict;
  }

  #fail(...violation: Parameters<typeof violated>): void {
    if (!this.hasFailed) this.#verdict = violated(...violation);
  }
}
