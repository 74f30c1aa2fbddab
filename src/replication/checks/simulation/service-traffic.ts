/** Adds callers, idempotency keys, event readers and consumers to the requests of a simulated service's clients. */
import type { Random } from '../../../platform/random.js';
import { requestCallers } from '../../../services/callers.js';
import { type Definition, versionsOf } from '../../../services/definition.js';
import { loggedLine, requestNameIn } from '../../../services/logged-request.js';
import { textOf } from '../../../services/machine.js';
import { unseededService } from '../../../services/readings.js';
import { trialOf } from '../../../services/trial.js';
import { type EventLog, eventsAfter } from '../../effects/event-log.js';
import type { Store } from '../../effects/store.js';
import { type Call, type EventOperation, encodeOperation } from '../../shared/service-operations.js';

const shares = { events: 0.25, keyed: 0.3, repeated: 0.15, reused: 0.2 } as const;

/** A repeat takes one of the latest keys, so that it often overlaps its first call. */
const recentMax = 4;

const usesContext = ({ events, requests }: Definition): boolean =>
  events !== undefined || requests.values().some(({ read, apply }) => /\bcaller\b/.test(String(read ?? apply)));

const eventOperation = (random: Random, log: EventLog): EventOperation => {
  const consumers = [...log.consumers];
  const [name, { cursor }] = consumers.length === 0 ? ['', { cursor: log.droppedId }] : random.pick(consumers);
  const next = Array.from(eventsAfter(log, cursor).take(8), ([id]) => id);
  const earlier = Math.max(0, cursor - random.int(1, 8));
  if (name === '' || random.chance(0.5))
    return { tag: 'events', after: random.pick([cursor, cursor, earlier, null]), limit: random.pick([1, 1, 4]) };
  if (random.chance(0.2)) return { tag: 'cursor', name };
  return { tag: 'move', name, id: random.pick([log.droppedId, ...next]), worker: null, leaseMs: 0 };
};

export class ServiceTraffic {
  /** The latest committed store, if the cluster logs effects. */
  store = (): Store | undefined => undefined;
  /** The callers with which the trial has sent each line. */
  readonly #callers = new Map<string, (string | null)[]>();
  readonly #recent: Call[] = [];
  readonly #reads: ReadonlySet<string>;
  #keys = 0;

  private constructor(service: Definition) {
    const declared = versionsOf(service).flatMap(({ requests }) => [...requests]);
    this.#reads = new Set(declared.flatMap(([name, { isRead }]) => (isRead ? [name] : [])));
    for (const request of trialOf(service).sequences.flat())
      this.#callers.getOrInsert(loggedLine(service, request), []).push(requestCallers.get(request) ?? null);
  }

  /** For a service that has events, or reads its caller. */
  static of(service: Definition | undefined): ServiceTraffic | undefined {
    return service && versionsOf(unseededService(service)).some(usesContext) ? new ServiceTraffic(service) : undefined;
  }

  mixedInto(next: (random: Random) => Uint8Array): (random: Random) => Uint8Array {
    return (random) => {
      const store = this.store();
      if (store === undefined) return next(random);
      if (store.events !== undefined && random.chance(shares.events))
        return encodeOperation(eventOperation(random, store.events));
      return encodeOperation(this.#call(random, next(random)));
    };
  }

  #call(random: Random, request: Uint8Array): Call {
    const caller = random.pick(this.#callers.get(textOf(request)) ?? [null]);
    // The client library sends no key with a read.
    if (this.#reads.has(requestNameIn(textOf(request)))) return { tag: 'call', key: null, caller, request };
    if (this.#recent.length > 0 && random.chance(shares.repeated)) {
      const first = random.pick(this.#recent);
      return random.chance(shares.reused) ? { ...first, ...random.pick([{ request }, { caller: 'other' }]) } : first;
    }
    if (!random.chance(shares.keyed)) return { tag: 'call', key: null, caller, request };
    const call = { tag: 'call', key: `k${++this.#keys}`, caller, request } as const;
    if (this.#recent.push(call) > recentMax) this.#recent.shift();
    return call;
  }
}
