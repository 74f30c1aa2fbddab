/**
 * Detects a protocol that lets hosts discard a packet that one of its actions could handle. A host that does nothing
 * would refine such a protocol. The built-in `ignore` of an action table is guarded, but custom actions may not be.
 */
import type { ActionProtocol } from '../../protocol/actions.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { equalValues } from '../../refinement/values/index.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { O } from '../../spec/prelude.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import type { Runs } from './runs.js';
import { type SuiteCase, SuiteFailure } from './suite-case.js';

/** Sampling period in consumed packets. A sample tries every action that may consume the packet. */
const period = 4;

type Table<T extends SystemTypes> = ActionProtocol<T['constants'], T['state'], T['message'], T['step']>;

/** Samples the consumed packets of consecutive runs. */
export class IdleActions<T extends SystemTypes> {
  /** The instrumented system. Its runs are the same as the original's. */
  readonly watched: SimulatedSystem<T>;
  readonly #protocol: Table<T> | undefined;
  /**
   * Each host's last clock reading. An alternative action may need the time even if the actual step did not read it.
   */
  readonly #times = new Map<EndPoint, number>();
  readonly #found = new Set<string>();
  #transitions = 0;

  constructor(system: SimulatedSystem<T>) {
    const { protocol } = system.definition.refinement;
    this.#protocol = 'namesFor' in protocol ? (protocol as Table<T>) : undefined;
    this.watched = {
      ...system,
      reached: (transition) => {
        this.#look(transition);
        return system.reached(transition);
      },
    };
  }

  /** Describes each action that can discard a packet that another action handles. */
  get found(): readonly string[] {
    return [...this.#found].sort();
  }

  #look({ host, before, step }: Transition<T>): void {
    const protocol = this.#protocol;
    if (protocol === undefined) return;
    const nowMs = protocol.reads(step) ?? this.#times.get(host) ?? 0;
    this.#times.set(host, nowMs);
    const packet = protocol.consumes(step);
    if (packet === undefined || this.#transitions++ % period !== 0) return;
    const effects = protocol
      .namesFor(packet)
      .map((name) => ({ name, acts: this.#acts(protocol, name, before, packet, nowMs) }));
    const useful = effects.find(({ acts }) => acts === true);
    for (const { name, acts } of effects)
      if (acts === false && useful !== undefined && !Object.hasOwn(this.watched.exceptions?.discards ?? {}, name))
        this.#found.add(`${name} can discard a ${packet.message.tag} that ${useful.name} should handle`);
  }

  /** Whether an action changes or sends anything; `undefined` if it is disabled. */
  #acts(
    protocol: Table<T>,
    name: string,
    state: T['state'],
    packet: Packet<T['message']>,
    nowMs: number,
  ): boolean | undefined {
    let acts: boolean | undefined;
    for (const step of protocol.stepsFor(name, state, packet, nowMs)) {
      const next = protocol.step(state, step);
      if (O.isSome(next)) acts = acts === true || next.value.sends.length > 0 || !equalValues(next.value.state, state);
    }
    return acts;
  }
}

/** `runs` must simulate `idle.watched`. */
export const idleCase = <T extends SystemTypes>(idle: IdleActions<T>, runs: Runs): SuiteCase => ({
  name: 'no packet can be discarded while an action can handle it',
  run: async () => {
    await runs.all();
    if (idle.found.length > 0)
      throw new SuiteFailure(
        `a host that does nothing would satisfy the protocol:\n${idle.found.join('\n')}\nGive the action a guard, or state a reason in the simulation's exceptions.discards.`,
      );
  },
});
