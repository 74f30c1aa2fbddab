/**
 * Runs a gateway in each simulated process, on that node's own steps and disk. It checks that no gateway is stale after
 * a restart, stays silent while it is cut off, or reveals a state that a power loss then undoes.
 */
import type { SimulatedProcess } from '../../checks/simulator/simulated-system.js';
import type { LocalService } from '../../client/local-service.js';
import type { JudgedSteps } from '../../node/judged-steps.js';
import type { ServiceTypes } from '../../replication/refinement/types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { EtcdError } from '../api/errors.js';
import { asBuffer } from '../api/protobuf.js';
import { Gateway } from '../gateway/gateway.js';
import type { Turns } from '../gateway/scheduler.js';
import { type EtcdState, initialState } from '../store/state.js';
import type { EtcdMonitor } from './monitor.js';
import { origins, speedUp } from './traced.js';

/** The seconds for which a gateway may miss committed changes and still claim to have a leader. */
const silentTicksMax = 11;

interface Running {
  readonly gateway: Gateway;
  /** The highest revision that any client had seen when the process started. */
  readonly seen: number;
  /** The gateway's sequence number at the last tick, and for how many ticks it has been behind without a change. */
  sequence: number;
  silentTicks: number;
}

/** The gateways of a run's processes. */
export class NodeGateways {
  readonly #monitor: EtcdMonitor;
  readonly #request: LocalService['request'];
  readonly #turns: Turns;
  readonly #running = new Map<EndPoint, Running>();
  /** The calls of a process that has ended still have to time out. */
  readonly #ended: Gateway[] = [];
  /** Stands for a node that has never run. */
  readonly #absent: Gateway;
  /** By sequence number: the command or tick that led to each revealed or durable state. */
  readonly #causes: string[] = [];
  readonly #compared = new WeakSet<EtcdState>();

  constructor(monitor: EtcdMonitor, request: LocalService['request'], turns: Turns) {
    this.#monitor = monitor;
    this.#request = request;
    this.#turns = turns;
    const noSteps = { onStep: () => undefined, afterSync: () => undefined };
    this.#absent = new Gateway({ request, state: () => initialState }, noSteps, turns);
    this.#absent.replica.setCutOff(true);
  }

  at(host: EndPoint): Gateway {
    return this.#running.get(host)?.gateway ?? this.#absent;
  }

  /** Replaces the gateway of the node's previous process. */
  started({ host, steps, state: nodeState }: SimulatedProcess<ServiceTypes['state']>): void {
    const previous = this.#running.get(host)?.gateway;
    previous?.replica.setCutOff(true);
    if (previous !== undefined) this.#ended.push(previous);
    const state = (): EtcdState => nodeState().executor.machine.app as EtcdState;
    const observed = (wait: JudgedSteps['afterSync']) => (callback: () => void) => {
      const revealed = state();
      wait(() => {
        this.committed(revealed);
        callback();
      });
    };
    const { onStep, afterSync, afterCommit = afterSync } = steps;
    const observedSteps = { onStep, afterSync: observed(afterSync), afterCommit: observed(afterCommit) };
    const gateway = new Gateway({ request: this.#request, state }, observedSteps, this.#turns);
    const running = { gateway, seen: this.#monitor.seen, sequence: 0, silentTicks: 0 };
    this.#running.set(host, running);
    this.#checkFresh(host, running);
  }

  /** A node has made `state` durable, or has let its gateway reveal it. */
  committed(state: EtcdState): void {
    for (let next = state; !this.#compared.has(next);) {
      this.#compared.add(next);
      const origin = origins.get(next);
      if (origin === undefined) break;
      const { sequence } = next;
      const cause = `${origin.executed ? asBuffer(origin.executed.command).toString('hex') : 'tick'} at ${origin.timeMs}`;
      const earlier = this.#causes[sequence] ?? cause;
      this.#causes[sequence] = earlier;
      if (cause !== earlier)
        this.#fail('no power loss undoes what a gateway has revealed', { sequence, earlier, cause });
      next = origin.before;
    }
    this.#monitor.committed(state, this.#turns.nowMs() / speedUp);
  }

  /** Call it once in each second of the gateways' time. */
  tick(): void {
    for (const { replica } of this.#ended) replica.tick();
    for (const [host, running] of this.#running) {
      running.gateway.replica.tick();
      running.gateway.replica.checkLeader();
      this.#checkFresh(host, running);
      this.#checkNotSilent(host, running);
    }
  }

  /** Serializable reads and new watches start from `local`. */
  #checkFresh(host: EndPoint, { gateway, seen }: Running): void {
    gateway.replica.local((state) => {
      if (state instanceof EtcdError) return;
      const { revision } = state;
      if (revision < seen)
        this.#fail('a restarted node serves nothing until it has caught up', { host, seen, revision });
    });
  }

  #checkNotSilent(host: EndPoint, running: Running): void {
    const { state, hasLeader } = running.gateway.replica;
    const { seen } = this.#monitor;
    running.silentTicks = state.revision < seen && state.sequence === running.sequence ? running.silentTicks + 1 : 0;
    running.sequence = state.sequence;
    if (hasLeader && running.silentTicks > silentTicksMax)
      this.#fail('a node delivers events or reports that it has no leader', { host, seen, revision: state.revision });
  }

  #fail(rule: string, evidence: Record<string, unknown>): void {
    this.#monitor.fail('NOT_AS_SPECIFIED', rule, evidence);
  }
}
