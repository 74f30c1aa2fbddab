/** Protocol hosts: pure state machines that step on packets (IronFleet, SOSP 2015, section 3.2). */
import type { EndPoint } from '../spec/endpoint.js';
import type { Packet } from '../spec/packet.js';
import type { O } from '../spec/prelude.js';

/** The result of a step: the next state, and the packets to send. */
export interface Successor<S, M> {
  readonly state: S;
  readonly sends: readonly Packet<M>[];
}

/**
 * The protocol of a host. `C` is the type of the cluster's constants, `S` the state and `M` the messages. `Step` is a
 * tagged union of all actions. It carries a witness for every nondeterministic choice, so no check needs to search.
 * States are immutable: use plain objects, and `PersistentMap` or `OrderedMap` for anything that can grow.
 */
export interface ProtocolHost<C, S, M, Step> {
  readonly name: string;
  readonly init: (constants: C, me: EndPoint) => S;
  /** Applies `step` to `state`. Returns `none` if the step is not enabled. */
  readonly step: (state: S, step: Step) => O.Option<Successor<S, M>>;
  /** The packet that the step consumes, if it consumes one. */
  readonly consumes: (step: Step) => Packet<M> | undefined;
  /** The clock reading in milliseconds on which the step depends, if it does. */
  readonly reads: (step: Step) => number | undefined;
  /**
   * The message that a node receives from `bootSource`, before any other, each time that its process starts. Absent if
   * the protocol needs neither volatile state nor randomness.
   */
  readonly boot?: (seed: number) => M;
  /** For a stack of systems: the name of the layer that sends or receives `packet`. Violations report it. */
  layerOf?(packet: Packet<M>, end: 'sender' | 'receiver'): string | undefined;
}
