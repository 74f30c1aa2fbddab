/**
 * Decides when the `rollback` and `truncate` faults may strike. A system that readmits nodes must keep an intact
 * majority. In any other system the victim stays down for good, so a run has at most one.
 */

import type { Random } from '../../../platform/random.js';
import { letsForgottenIn, type SystemDefinition } from '../../../refinement/definition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Progress } from '../checkers/progress.js';
import type { HostControl } from '../faults/fault.js';
import type { FaultName, PerFault } from '../faults/faults.js';
import type { SimulatedNode } from '../machine/simulated-node.js';
import type { SimulatedStore } from './simulated-store.js';

/**
 * The probability that the fault is injected if its victim cannot rejoin. The loss counts as a crash, which disables
 * the liveness checks unless the system claims to be live despite crashes.
 */
const permanentLossShare = 0.2;

/** A node's check of its storage ends within this simulated time. */
const checkMsMax = 2_000;

/**
 * Turns `rollback` and `truncate` off where another part of the run decides which members can be spared: the `forget`
 * fault, or the membership changes of a system that readmits nodes.
 */
export const withoutCompetingLosses = (strengths: PerFault, hasMembershipChanges: boolean): PerFault =>
  strengths.forget > 0 || hasMembershipChanges ? { ...strengths, rollback: 0, truncate: 0 } : strengths;

/** The selected faults that a run can inject, given whether its members change. Only their goals are required. */
export const faultsBeside = (faults: readonly FaultName[], hasMembershipChanges: boolean): readonly FaultName[] =>
  hasMembershipChanges ? faults.filter((fault) => fault !== 'rollback' && fault !== 'truncate') : faults;

export interface StorageLossParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly nodes: ReadonlyMap<EndPoint, SimulatedNode<T>>;
  /** The hosts that form quorums among themselves; by default all together. */
  readonly groups?: readonly (readonly EndPoint[])[] | undefined;
  readonly random: Random;
  /** A host's state after its last durable step. */
  readonly stateOf: (host: EndPoint) => T['state'];
  /** Whether the host's process may be killed now. */
  readonly canEnd: (host: EndPoint) => boolean;
  /** Whether the run can do without the host for good. */
  readonly canLose: (host: EndPoint) => boolean;
  readonly onLost: (host: EndPoint) => void;
  /** Kills the host's process; the result starts the next one. */
  readonly restart: (host: EndPoint) => (() => void) | undefined;
}

/** The storage losses of one run. */
export class StorageLosses<T extends HostTypes> implements Pick<HostControl, 'copyDisk' | 'truncateWal'> {
  readonly #parts: StorageLossParts<T>;

  constructor(parts: StorageLossParts<T>) {
    this.#parts = parts;
  }

  readonly copyDisk: HostControl['copyDisk'] = (host) => {
    const copy = this.#runningStore(host)?.copyDisk();
    if (copy === undefined) return undefined;
    return () =>
      this.#strike(host, (store) => {
        const witnesses = new Map<EndPoint, () => boolean>();
        for (const [peer, node] of this.#parts.nodes) {
          const stillKnows = node.isGone ? undefined : node.store?.defense?.knowsBeyond(copy);
          if (stillKnows !== undefined) witnesses.set(peer, stillKnows);
        }
        if (witnesses.size > 0) store.rollBack(copy, witnesses);
        return witnesses.size > 0;
      });
  };

  readonly truncateWal: HostControl['truncateWal'] = (host) => this.#strike(host, (store) => store.truncateWal());

  /** Whether the hosts other than `host` can still readmit a node. True in a system that readmits none. */
  hasIntactMajorityWithout(host: EndPoint): boolean {
    const { definition, nodes, groups, stateOf } = this.#parts;
    if (!letsForgottenIn(definition)) return true;
    const group = groups?.find((hosts) => hosts.includes(host));
    // Libraries have no store, and are not members.
    const members = [...nodes].filter(([other, { store }]) => store !== undefined && group?.includes(other) !== false);
    const intact = members.filter(
      ([other, { isGone, store }]) =>
        other !== host && !isGone && store?.isIntact === true && definition.returning?.isIn(stateOf(other)) === true,
    );
    return 2 * intact.length > members.length;
  }

  /** The liveness goal that every node has finished its startup storage check, or has stopped. */
  checked(): Progress {
    const waiting = (): readonly EndPoint[] =>
      [...this.#parts.nodes].flatMap(([host, { gate, begun }]) => (gate.crashed || begun ? [] : [host]));
    return {
      withinSteps: Infinity,
      withinMs: checkMsMax,
      reached: () => waiting().length === 0,
      waitingFor: () => waiting().map((host) => `${host} to finish the check of its storage`),
    };
  }

  #runningStore(host: EndPoint): SimulatedStore<T> | undefined {
    const node = this.#parts.nodes.get(host);
    const store = node?.begun === true && !node.gate.crashed ? node.store : undefined;
    return store?.isIntact === true && store.fault === undefined ? store : undefined;
  }

  #strike(host: EndPoint, damage: (store: SimulatedStore<T>) => boolean): (() => void) | undefined {
    const { definition, random, canEnd, canLose, onLost, restart } = this.#parts;
    const store = this.#runningStore(host);
    const rejoins = letsForgottenIn(definition);
    if (store === undefined || !canEnd(host)) return undefined;
    const isAllowed = rejoins
      ? this.hasIntactMajorityWithout(host)
      : canLose(host) && random.chance(permanentLossShare);
    if (!isAllowed || !damage(store)) return undefined;
    if (!rejoins) onLost(host);
    return restart(host);
  }
}
