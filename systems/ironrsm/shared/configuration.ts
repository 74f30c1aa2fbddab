/** The constants of an IronRSM replica, which do not change while it runs. */

import {
  type Limits,
  type Configuration as ServiceConfiguration,
  serviceParameterTable as service,
  firstLimits as serviceLimits,
} from '../../../src/replication/shared/configuration.js';
import { defaultsIn, type ParametersIn, type ParameterTable } from '../../../src/spec/constants.js';

export { type Limits, limitNames } from '../../../src/replication/shared/configuration.js';

/** Each parameter's default, minimum, maximum and description. Those not marked `own` are cluster-wide. */
export const parameterTable = {
  logLengthMax: service.logLengthMax,
  voteBytesMax: [1 << 26, 1024, 2 ** 30, 'bytes voted for and not truncated above which no request is proposed', 'own'],
  batchRequestsMax: service.batchRequestsMax,
  batchBytesMax: service.batchBytesMax,
  requestBytesMax: service.requestBytesMax,
  requestsHeldMax: service.requestsHeldMax,
  heldBytesMax: service.heldBytesMax,
  sessionsMax: service.sessionsMax,
  sessionIdleMs: service.sessionIdleMs,
  sessionShare: service.sessionShare,
  sessionWindow: service.sessionWindow,
  replyBytesMax: service.replyBytesMax,
  pipelineMax: [4, 1, 1024, 'operations proposed and not yet executed, above which batches fill', 'own'],
  receiveMax: [256, 1, 65_536, 'packets that a host takes in one step, beside one of each other replica', 'own'],
  resendOpsMax: [16, 1, 1024, "2a's sent again in one progress check", 'own'],
  retainOpsMax: service.retainOpsMax,
  retainBytesMax: service.retainBytesMax,
  catchUpOpsMax: service.catchUpOpsMax,
  catchUpBytesMax: service.catchUpBytesMax,
  pieceBytesMax: service.pieceBytesMax,
  transferTriesMax: service.transferTriesMax,
  heartbeatPeriodMs: [50, 5, 60_000, 'between two heartbeats', 'own'],
  quietHeartbeatPeriodMs: [500, 5, 600_000, 'between two heartbeats where nothing is outstanding', 'own'],
  viewTimeoutMs: [
    500,
    20,
    600_000,
    'an epoch: a request that outlives the next one makes a replica suspect the view',
    'own',
  ],
  viewTimeoutMsMax: [10_000, 20, 3_600_000, 'the longest epoch, after views that brought nothing forward', 'own'],
  retransmitPeriodMs: [100, 5, 60_000, 'between two progress checks; doubled while they bring nothing forward', 'own'],
  retransmitPeriodMsMax: [1000, 5, 600_000, 'the longest time between two progress checks', 'own'],
} as const satisfies ParameterTable;

/** A value for each parameter in `parameterTable`. */
export type Parameters = ParametersIn<typeof parameterTable>;

/** The defaults; docs/configuration.md explains them. */
export const defaultParameters: Parameters = defaultsIn(parameterTable);

/** The cluster as its configuration file describes it. The log records later membership changes. */
export interface Configuration extends ServiceConfiguration<Parameters> {
  readonly parameters: Parameters;
}

/** A cluster's initial limits. */
export const firstLimits: (parameters: Parameters) => Limits = serviceLimits;
