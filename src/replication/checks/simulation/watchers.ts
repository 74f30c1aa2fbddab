/**
 * Adds watches to a simulated cluster: a node's `WatchServer` for each replica, and a `WatchClient`. The watchers'
 * reads are part of the history. After the faults heal, each watcher must get the current result.
 */

import { followedBy } from '../../../checks/simulator/checkers/progress.js';
import type { ClientIo, ClientProgram, SimulatedCluster } from '../../../checks/simulator/simulated-system.js';
import { DrivenClients } from '../../../checks/simulator/users/driven-clients.js';
import { answersTo } from '../../../checks/simulator/users/simulated-users.js';
import type { Timers } from '../../../node/environment.js';
import { versionsOf } from '../../../services/definition.js';
import { bytesOf, textOf } from '../../../services/machine.js';
import { readersOf } from '../../../services/readings.js';
import { renewalMs, watchedBytesMax } from '../../../services/watch/messages.js';
import { type Subscription, WatchClient } from '../../../services/watch/watch-client.js';
import { WatchServer } from '../../../services/watch/watch-server.js';
import { holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import { ClientCore } from '../../client/core.js';
import type { Outcome } from '../../client/outcome.js';
import type { ServiceTypes } from '../../refinement/types.js';
import type { AnyApplication } from '../../shared/application.js';
import { partHeaderBytes, type ServiceMessage } from '../../shared/messages.js';
import { watchedIn } from '../../watched.js';
import type { RsmClientHistory } from './history.js';
import { seededServiceOf } from './module-application.js';

/** Further checks wrap `history`, so clients that are added later record their requests in `clientHistory`. */
export type EngineCluster = SimulatedCluster<ServiceTypes> & { readonly clientHistory: RsmClientHistory };
type State = ServiceTypes['state'];
type Io = ClientIo<ServiceMessage>;

/** Whether the replica `host` believes that it leads. */
export type Leads<S> = (state: S, host: EndPoint) => boolean;

/** Runs are short, so the watches' clock runs faster. */
const speedUp = 10;

/** After the faults heal, a watcher with an outdated value must start a read within this many renewals. */
const idleRenewalsMax = 10;

/** The generated requests of a service that a client can watch. */
export const watchableRequests = (application: AnyApplication): readonly Uint8Array[] => {
  const service = seededServiceOf(application);
  if (service === undefined) return [];
  const declared = versionsOf(service).flatMap(({ requests }) => [...requests]);
  // A read of a clock or a random source has no current result that a watcher could reach.
  const readers = versionsOf(service).flatMap((version) => [...(readersOf(version) ?? [])]);
  return [...new Set(application.requests)].flatMap((line) => {
    const meanings = declared.filter(([tag]) => tag === String(line).split(/[ @]/, 1)[0]);
    const isWatchable =
      meanings.length > 0 &&
      meanings.every(([tag, { isRead, isTimed }]) => isRead && !isTimed && !readers.includes(tag));
    return isWatchable ? [bytesOf(String(line))] : [];
  });
};

/** A read's result, or its error as text. A broken contract is reported later, when a replica executes the read. */
const resultIn = (state: State, request: Uint8Array): string =>
  E.toUnion(E.tryCatch(() => textOf(watchedIn(state).read(request)), String));

const timersOf = (io: Io): Timers => ({
  nowMs: () => io.nowMs() * speedUp,
  at: (timeMs, callback) => {
    let isCancelled = false;
    io.after(Math.max(0, timeMs / speedUp - io.nowMs()), () => isCancelled || callback());
    return () => {
      isCancelled = true;
    };
  },
});

class Watchers implements ClientProgram<ServiceMessage> {
  /** The hosts that are running after the faults heal; `undefined` until then. */
  running: readonly EndPoint[] | undefined;
  changes = 0;
  /** Renewals since a read was last in flight. */
  idleRenewals = 0;
  #readsInFlight = 0;
  readonly #cluster: EngineCluster;
  readonly #leads: Leads<State>;
  readonly #states = new Map<EndPoint, State>();
  readonly #servers = new Map<EndPoint, WatchServer>();
  /** The last value of each watcher, by its request. */
  readonly #values: Map<Uint8Array, string | undefined>;
  #newest: State | undefined;
  #driven: DrivenClients<ServiceMessage> | undefined;

  constructor(cluster: EngineCluster, requests: readonly Uint8Array[], leads: Leads<State>) {
    this.#cluster = cluster;
    this.#leads = leads;
    this.#values = new Map(requests.map((request) => [request, undefined]));
  }

  start(io: Io): void {
    const { core, readOf } = this.#openReader(io);
    const client = new WatchClient({
      firstId: 1,
      replicas: () => core.replicas,
      send: (host, bytes) => this.#carry(io, host, () => this.#servers.get(host)?.receive(io.me, bytes)),
    });
    for (const host of this.#cluster.hosts) {
      const server = new WatchServer({
        timers: timersOf(io),
        watched: () => {
          const state = this.#states.get(host);
          return state !== undefined && this.#leads(state, host) ? watchedIn(state) : undefined;
        },
        send: (_, bytes) => this.#carry(io, host, () => client.receive(host, bytes)),
      });
      this.#servers.set(host, server);
    }
    for (const request of this.#values.keys()) {
      const onReply = (reply: Uint8Array): void => {
        if (this.#values.get(request) !== undefined) this.changes++;
        this.#values.set(request, textOf(reply));
      };
      client.add({ request, read: readOf(request), onReply, onFull: () => undefined });
    }
    const renew = (): void => {
      // A node that restarts loses its watches.
      if (this.running === undefined && io.random.chance(0.2)) io.random.pick([...this.#servers.values()]).close();
      client.renew();
      if (this.#readsInFlight === 0) this.idleRenewals++;
      io.after(renewalMs / speedUp, renew);
    };
    renew();
  }

  receive(packet: Packet<ServiceMessage>): void {
    this.#driven?.receive(packet);
  }

  stepped(host: EndPoint, state: State): void {
    this.#states.set(host, state);
    if (state.executor.opsComplete > (this.#newest?.executor.opsComplete ?? -1)) this.#newest = state;
    this.#servers.get(host)?.wake();
  }

  /**
   * Returns a function that lists the watchers that are still behind. Timers may keep changing a result, so a watcher
   * has caught up once it has any result that was current since this call.
   */
  catchingUp(): () => readonly string[] {
    const late = new Map([...this.#values.keys()].map((request) => [request, new Set<string | undefined>()]));
    let evaluated: State | undefined;
    this.idleRenewals = 0;
    return () => {
      const state = this.#newest;
      for (const [request, results] of late) {
        if (state !== undefined && state !== evaluated) results.add(resultIn(state, request));
        if (results.has(this.#values.get(request))) late.delete(request);
      }
      evaluated = state;
      return [...late].map(
        ([request, results]) =>
          `the watch of "${textOf(request)}" to get from ${this.#values.get(request)} to ${[...results].at(-1)}`,
      );
    };
  }

  /**
   * Delivers a watch message. Real ones use a side channel of the transport, which simulated clients lack. This
   * stand-in loses, duplicates and reorders messages until the faults heal.
   */
  #carry({ random, after }: Io, host: EndPoint, deliver: () => void): void {
    if (this.running !== undefined) {
      if (this.running.includes(host)) after(1, deliver);
    } else
      for (let copies = random.pick([0, 1, 1, 1, 2]); copies > 0; copies--) after(random.pick([1, 2, 30]), deliver);
  }

  #openReader(io: Io): { readonly core: ClientCore; readonly readOf: (request: Uint8Array) => Subscription['read'] } {
    const { hosts: replicas, constants, clientHistory } = this.#cluster;
    const { requestBytesMax, sessionWindow: window } = constants.parameters;
    const waiting = new Map<number, (outcome: Outcome) => void>();
    // Use even tokens, so that they never match the odd tokens of unauthorized senders.
    const drawn = { random: () => io.random.next(), token: () => 2 * io.random.int(0, 2 ** 50) };
    const timing = { retryMs: 60, retryMsMax: 200, membersMs: 100, paced: true };
    const core: ClientCore = new ClientCore(
      { replicas, ordered: false, requestBytesMax, window, ...timing, ...drawn },
      {
        send: (targets, message) => targets.map((target) => io.send(target, message)).every(Boolean),
        defer: () =>
          io.after(0, () => {
            core.flush(io.nowMs());
            this.#driven?.wake(core);
          }),
        settled: (id, outcome) => io.after(0, () => waiting.get(id)?.(outcome)),
      },
    );
    this.#driven = new DrivenClients(io, () => [core]);
    return {
      core,
      readOf: (request) => (done) => {
        const asked = clientHistory.asked(io.me, request, io.nowMs());
        this.idleRenewals = 0;
        this.#readsInFlight++;
        waiting.set(core.request(io.nowMs(), { reads: request }, Infinity), (outcome) => {
          this.#readsInFlight--;
          asked.settled(outcome, io.nowMs());
          done(outcome.tag === 'reply' ? outcome.value : undefined);
        });
        this.#driven?.wake(core);
      },
    };
  }
}

/** `cluster` with a watcher for each of `requests`. */
export const withWatchers = (
  cluster: EngineCluster,
  requests: readonly Uint8Array[],
  leads: Leads<State> = () => true,
): EngineCluster => {
  const bytesMax = Math.min(watchedBytesMax, cluster.constants.parameters.requestBytesMax - partHeaderBytes);
  const watchers = new Watchers(
    cluster,
    requests.filter(({ length }) => length <= bytesMax),
    leads,
  );
  const caughtUp = (): ReturnType<typeof answersTo> => {
    const waitingFor = watchers.catchingUp();
    return answersTo([], {
      reached: () => waitingFor().length === 0 || watchers.idleRenewals > idleRenewalsMax,
      waitingFor,
      check: () =>
        waitingFor().length === 0
          ? holds
          : violated('NO_PROGRESS', 'a watcher is notified of a new result', { waitingFor: waitingFor() }),
    });
  };
  return {
    ...cluster,
    clients: [...cluster.clients, watchers],
    tally: {
      observe: (transition, isPartitioned) => {
        cluster.tally?.observe(transition, isPartitioned);
        watchers.stepped(transition.host, transition.after);
      },
      counts: () => ({
        ...cluster.tally?.counts(),
        ...(watchers.changes > 0 && { 'watcher woken': watchers.changes }),
      }),
    },
    progress: (healed) => {
      watchers.running = healed.running;
      return cluster.progress ? followedBy(cluster.progress(healed), caughtUp) : caughtUp();
    },
  };
};
