/** The replication library's host parts, with IronRSM's messages, parameters and actions. */
import type { StepIo } from '../../../src/host/step/step-io.js';
import type { ServiceHost } from '../../../src/replication/host/service-host.js';
import type { Parameters } from '../shared/configuration.js';
import type { RsmMessage } from '../shared/messages.js';
import type { ReplicaAction } from './action.js';

export type Service = ServiceHost<RsmMessage, Parameters, ReplicaAction>;
export type Cluster = Service['cluster'];
export type StepScope = Service['scope'];

/** The I/O of one step of a replica. */
export type RsmIo = StepIo<RsmMessage, ReplicaAction>;
