/**
 * A model of durable nodes (src/REDUCTION.md, "Durability"). A node keeps taking steps while earlier steps wait for
 * the disk. Steps become durable in order, and only then release their packets. Any node may crash at any moment, which
 * erases its unsynced steps.
 */
import { packetKeyBy } from '../../protocol/global-state.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { Successor } from '../../protocol/protocol.js';
import { equalValues } from '../../refinement/values/index.js';
import type { Packet } from '../../spec/packet.js';
import { type StateProperty, type SuccessorModel, sometimes } from './model.js';

/** The state that a node would recover after a crash, and its unsynced steps, oldest first. */
export interface CrashingNode<S, M> {
  readonly durable: S;
  readonly waiting: readonly Successor<S, M>[];
}

/** A state of the model. `sent` holds the released packets, each of which may arrive any number of times. */
export interface CrashingCluster<S, M> {
  readonly nodes: readonly CrashingNode<S, M>[];
  readonly sent: PersistentMap<string, Packet<M>>;
}

/** A step's name and its result. */
export type NamedStep<S, M> = readonly [name: string, next: Successor<S, M>];

/** The definition of a crash model. */
export interface CrashModelParts<S, M> {
  readonly name: string;
  /** The first state of each node. */
  readonly first: readonly S[];
  /** The enabled steps of the node at this index. `sent` has all released packets, for any target. */
  readonly steps: (state: S, node: number, sent: readonly Packet<M>[]) => Iterable<NamedStep<S, M>>;
  readonly encode: (message: M) => Uint8Array;
  /** The maximum number of unsynced steps per node. */
  readonly waitingMax: number;
  readonly properties: readonly StateProperty<CrashingCluster<S, M>>[];
}

/** The state that a node has in its memory. */
export const inMemory = <S, M>({ durable, waiting }: CrashingNode<S, M>): S => waiting.at(-1)?.state ?? durable;

/**
 * Builds the model, which is finite if the nodes' steps are. Its actions are strings such as `sync(0)` and `crash(1)`.
 */
export const crashModel = <S, M>(parts: CrashModelParts<S, M>): SuccessorModel<CrashingCluster<S, M>, string> => {
  const { name, first, steps, waitingMax } = parts;
  const keyOf = packetKeyBy(parts.encode);
  const successors = (
    { nodes, sent }: CrashingCluster<S, M>,
    emit: (action: string, next: CrashingCluster<S, M>) => void,
  ): void => {
    const packets = [...sent.values()];
    const released = ({ sends }: Successor<S, M>) => sends.reduce((all, p) => all.set(keyOf(p), p), sent);
    for (const [i, node] of nodes.entries()) {
      const { durable, waiting } = node;
      const [oldest, ...later] = waiting;
      if (oldest !== undefined) {
        emit(`sync(${i})`, { nodes: nodes.with(i, { durable: oldest.state, waiting: later }), sent: released(oldest) });
        emit(`crash(${i})`, { nodes: nodes.with(i, { durable, waiting: [] }), sent });
      }
      if (waiting.length === waitingMax) continue;
      for (const [action, next] of steps(inMemory(node), i, packets)) {
        if (equalValues(next.state, inMemory(node)) && released(next).size === sent.size) continue;
        emit(action, { nodes: nodes.with(i, { durable, waiting: [...waiting, next] }), sent });
      }
    }
  };
  return {
    name,
    init: () => [{ nodes: first.map((durable) => ({ durable, waiting: [] })), sent: PersistentMap.empty() }],
    successors,
    properties: [
      ...parts.properties,
      sometimes('as many steps wait for a disk as may', (s) => s.nodes.some((n) => n.waiting.length === waitingMax)),
    ],
    show: ({ nodes, sent }) => ({ nodes, sent: [...sent.values()] }),
  };
};
