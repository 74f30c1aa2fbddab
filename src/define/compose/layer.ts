/** What a transformer must supply. `lift` derives every other part of the resulting system. */

import type { Claims } from '../../checks/simulator/simulated-system.js';
import type { ActionRecord } from '../../host/action-record.js';
import type { Host } from '../../host/host.js';
import type { Schema } from '../../network/codec/schema.js';
import type { ActionStep } from '../../protocol/actions.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { Component } from '../../refinement/host/host-refinement.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { HostOf, HostTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { innerPacket } from './envelope.js';
import { innerSteps, type ProtocolLayer, type Wrapped } from './protocol.js';

/** The types of a transformed system: those of the inner system `T`, with the layer's state, messages and host. */
export type Lifted<T extends HostTypes, OS, OM extends Tagged, OH> = Omit<
  T,
  'host' | 'state' | 'message' | 'step' | 'action'
> & {
  readonly constants: T['constants'];
  readonly host: OH;
  readonly state: OS;
  readonly message: OM;
  readonly step: ActionStep<OM>;
  readonly action: ActionRecord;
};

/** A transformer's host code, around that of the inner system. */
export interface HostLayer<T extends HostTypes, OS, OM, OH> {
  readonly around: (inner: HostOf<T>, constants: T['constants'], me: EndPoint) => OH & Host<OM, ActionRecord>;
  /** They cover the state outside `inner`. */
  readonly components: readonly Component<OH, OS>[];
  /** Restores the state outside `inner`. */
  readonly restore: (host: OH, state: OS) => void;
}

/** One transformer, for one inner system. */
export interface Layer<T extends HostTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>
  extends ProtocolLayer<T['constants'], T['state'], T['message'], OS, OM> {
  /** Appended to the names of the inner system's models. */
  readonly suffix: string;
  readonly schema: Schema<OM>;
  /** What the result claims, given the claims of the inner system. Throws a `ModuleFault` if they are too weak. */
  readonly claims: (inner: Claims) => Claims;
  /** Loaded only if the inner system has host code. */
  readonly host: () => Promise<HostLayer<T, OS, OM, OH>>;
  /** The number that `wrap` was given, for a layer that keeps it. */
  readonly numberOf?: (message: OM) => number;
  /** Whether a client's retry keeps its number, given the inner claims if they are known. */
  readonly retryKeepsNumber?: (inner: Claims | undefined) => boolean;
  /** The most packets that this node has numbered for one target. Models are bounded by it. */
  readonly sentMax: (state: OS) => number;
}

/**
 * Whether a step passed its packet on to the inner system. A layer that declines a packet which it could deliver
 * returns the same state object.
 */
export const wasDelivered = <T extends HostTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  layer: Layer<T, OS, OM, OH>,
  before: OS,
  packet: Packet<OM>,
  after: OS,
): boolean => before !== after && layer.delivers(before, packet);

/** Returns the function from a transition to the inner one: `undefined` for the layer's own actions. */
export const innerTransitions = <T extends HostTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  layer: Layer<T, OS, OM, OH>,
): ((transition: Transition<Lifted<T, OS, OM, OH>>) => Transition<T> | undefined) => {
  const innerStep = innerSteps(layer);
  return ({ host, before, step: outer, after, sends }) => {
    const step = innerStep(outer);
    const carried = sends.flatMap((packet) => innerPacket(layer.unwrap, packet) ?? []);
    return step && { host, before: before.inner, step, after: after.inner, sends: carried };
  };
};
