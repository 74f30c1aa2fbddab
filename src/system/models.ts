/** Models of a system for the explorer, and what is to be said of them besides what the system states. */
import type { HostedState, HostedStep, HostModelParts } from '../checks/explorer/host-model.js';
import type { ActionModel, SuccessorModel } from '../checks/explorer/index.js';
import type { ObjectModelParts } from '../checks/explorer/object-model.js';
import type { ExploredCluster, HostStep, ProtocolModelParts } from '../checks/explorer/protocol-model.js';
import type { SystemTypes } from '../refinement/system-types.js';

/** What is to be said of a model besides what the system states. */
export type ExploredProtocol<T extends SystemTypes> = Omit<
  ProtocolModelParts<T['constants'], T['state'], T['message'], T['step'], T['history'], T['spec'], T['specStep']>,
  'protocol' | 'enabledSteps' | 'encode' | 'cluster'
> &
  ObjectModelParts<T['state']>;

/** The parts of a model of host code that the system does not supply itself. */
export type ExploredHosts<T extends SystemTypes> = Omit<HostModelParts<T>, 'definition'>;

/** The protocol of a small cluster, explored. */
export type ProtocolModel<T extends SystemTypes> = ActionModel<
  ExploredCluster<T['state'], T['message'], T['history']>,
  HostStep<T['step']>
>;

/** Models of a system, for the explorer. */
export interface Models<T extends SystemTypes> {
  /** A small cluster of its protocol. */
  protocolModel(parts: ExploredProtocol<T>): Promise<ProtocolModel<T>>;
  /** A small cluster of its host code. */
  hostModel(parts: ExploredHosts<T>): Promise<SuccessorModel<HostedState<T>, HostedStep<T>>>;
}
