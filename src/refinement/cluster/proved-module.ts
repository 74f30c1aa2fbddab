/**
 * A system's proved TLA+ modules, as the command line and the simulator see them. `ironkeel/tla` creates them. A module
 * may have a "link": a mapping from the protocol to the module, with which simulated runs are checked against it.
 */
import { basename } from 'node:path';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { Transition } from '../host/transition.js';
import type { HostTypes } from '../system-types.js';

/** A module, and the claims that `ironkeel prove SYSTEM` proves about it. */
export interface ProvedModule {
  /** The absolute path of the module's file. */
  readonly path: string;
  /** The inductive invariant, as an expression in the module's scope. */
  readonly invariant: string;
  /** The name of the module's behavior; by default `Spec`. */
  readonly spec?: string;
  /** A state predicate that the invariant implies. */
  readonly safety?: string;
  /** A behavior that the module refines, such as `Abstract!Spec`. */
  readonly refines?: string;
  /** Leaves the fairness of `refines`, which cannot be proved, out of the claim. */
  readonly safetyOnly?: boolean;
  /** Liveness claims with their proofs. Runs of the protocol are not checked for the fairness that they assume. */
  readonly liveness?: string;
  /** Directories in which to look for other modules. */
  readonly libraries?: readonly string[];
}

/**
 * The protocol steps of all nodes in one run, in the order in which they became durable. One of a system's
 * `earlyRequests` also appears when it leaves, in a copy of its step that changes no state.
 */
export interface ProtocolRun<T extends HostTypes> {
  readonly constants: T['constants'];
  readonly hosts: readonly EndPoint[];
  readonly transitions: readonly Transition<T>[];
  /** The packets that no node sent. A crash can erase the only step that received one, but not an early request. */
  readonly sentFromOutside?: readonly Packet<T['message']>[] | undefined;
  /** `checkRun` calls this with the number of steps that it could not map to the module, and so did not check. */
  readonly onUnlinked?: ((steps: number) => void) | undefined;
}

/** How many of the protocol steps were checked against a module. */
export interface LinkedSteps {
  readonly linked: number;
  readonly total: number;
}

/** The first step of a run that a module does not allow. */
export interface RefusedStep {
  /** Its index in the run's `transitions`. */
  readonly index: number;
  readonly violation: Violation;
}

/** What a link has supplied to the monitors of one cluster. */
export interface MonitorConstants {
  readonly constants: object;
  /** The module's names for the nodes. */
  readonly nodes: readonly unknown[];
}

/** A proved module of a system with the types `T`. */
export interface SystemProof<T extends HostTypes> extends ProvedModule {
  /** Checks that a run is a behavior of the module. Absent if the module has no link to the protocol. */
  readonly checkRun?: (run: ProtocolRun<T>) => RefusedStep | undefined;
  /** For the module of a monitor: checks what its link supplies against the module's assumptions. */
  readonly checkConstants?: (given: MonitorConstants) => Violation | undefined;
}

/** The code of the violation in a `RefusedStep`. */
export const moduleStepRefused = 'MODULE_STEP_REFUSED';

/** A `RunRecord` keeps every state in memory, so it stops recording after this many protocol steps. */
const transitionsMax = 50_000;

/** Records a run's protocol steps, each with a `Place` that says where it happened, to check them afterwards. */
export class RunRecord<T extends HostTypes, Place> {
  /** How many steps were checked against each module, by module name. `firstRefusal` fills it in. */
  readonly linkedSteps: Record<string, LinkedSteps> = {};
  readonly #transitions: Transition<T>[] = [];
  readonly #places: Place[] = [];
  readonly #sentFromOutside: Packet<T['message']>[] = [];
  #total = 0;

  add(transition: Transition<T>, place: Place): void {
    if (++this.#total > transitionsMax) return;
    this.#transitions.push(transition);
    this.#places.push(place);
  }

  addFromOutside(packet: Packet<T['message']>): void {
    if (this.#total < transitionsMax) this.#sentFromOutside.push(packet);
  }

  /** The earliest step that one of the modules refuses. */
  firstRefusal(
    proofs: readonly SystemProof<T>[],
    constants: T['constants'],
    hosts: readonly EndPoint[],
  ): { readonly violation: Violation; readonly place: Place } | undefined {
    const transitions = this.#transitions;
    const refusals = proofs.flatMap(({ path, checkRun }) => {
      if (checkRun === undefined) return [];
      let linked = transitions.length;
      const onUnlinked = (steps: number): void => {
        linked -= steps;
      };
      const refusal = checkRun({ constants, hosts, transitions, sentFromOutside: this.#sentFromOutside, onUnlinked });
      const name = basename(path, '.tla');
      this.linkedSteps[name] = {
        linked: Math.min(linked, this.linkedSteps[name]?.linked ?? linked),
        total: this.#total,
      };
      return refusal ?? [];
    });
    const [first] = refusals.sort((a, b) => a.index - b.index);
    return first && { violation: first.violation, place: this.#places[first.index] as Place };
  }
}
