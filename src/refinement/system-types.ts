/** The types of a system in one bundle, which each system declares once and every check takes as one parameter. */
import type { Host } from '../host/host.js';
import type { ClusterModel, Tagged } from './cluster/cluster.js';

/** The types of a system as its hosts and their judge see it. */
export interface HostTypes {
  /** The constants that all hosts of a cluster start with. */
  readonly constants: unknown;
  /** The class of the host code. */
  readonly host: unknown;
  /** The protocol state of one host. */
  readonly state: unknown;
  readonly message: Tagged;
  /** A step of the protocol. */
  readonly step: Tagged;
  /** The host's action record. */
  readonly action: unknown;
}

/** `HostTypes`, plus the types that cluster-wide checks need. */
export interface SystemTypes extends HostTypes {
  /** Ghost history. */
  readonly history: unknown;
  /** The state of the service, and its steps. */
  readonly spec: unknown;
  readonly specStep: unknown;
}

/** The host code of a system. */
export type HostOf<T extends HostTypes> = T['host'] & Host<T['message'], T['action']>;

/** The `ClusterModel` of a system with the types `T`. */
export type ModelOf<T extends SystemTypes> = ClusterModel<
  T['state'],
  T['message'],
  T['history'],
  T['spec'],
  T['specStep']
>;
