/** Types for building a system's models for the model checker. */
import type { HostedState, HostedStep, HostModelParts } from '../../checks/explorer/host-model.js';
import type { ActionModel, SuccessorModel } from '../../checks/explorer/index.js';
import type { ObjectModelParts } from '../../checks/explorer/object-model.js';
import type { ExploredCluster, HostStep, ProtocolModelParts } from '../../checks/explorer/protocol-model.js';
import type { SystemTypes } from '../../refinement/system-types.js';

/** The parts of a protocol model that the system does not supply itself. */
export type ExploredProtocol<T extends SystemTypes> = Omit<
  ProtocolModelParts<T['constants'], T['state'], T['message'], T['step'], T['history'], T['spec'], T['specStep']>,
  'protocol' | 'enabledSteps' | 'encode' | 'cluster'
> &
  ObjectModelParts<T['state']>;

/** The parts of a model of host code that the system does not supply itself. */
export type ExploredHosts<T extends SystemTypes> = Omit<HostModelParts<T>, 'definition'>;

/** A model of a small cluster that runs the protocol. */
export type ProtocolModel<T extends SystemTypes> = ActionModel<
  ExploredCluster<T['state'], T['message'], T['history']>,
  HostStep<T['step']>
>;

/** Builds a system's models for the model checker. */
export interface Models<T extends SystemTypes> {
  /** Builds a model of a small cluster that runs the protocol. */
  protocolModel(parts: ExploredProtocol<T>): Promise<ProtocolModel<T>>;
  /** Builds a model of a small cluster that runs the host code. */
  hostModel(parts: ExploredHosts<T>): Promise<SuccessorModel<HostedState<T>, HostedStep<T>>>;
}
