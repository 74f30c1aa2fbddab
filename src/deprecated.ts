/**
 * Names and calls of earlier releases of the entry point `ironkeel`. Each forwards to its successor. Only `index.ts`
 * imports this file.
 */
import type { CheckLimits } from './checks/linearizability/budget.js';
import type { ModelName } from './checks/linearizability/history.js';
import type { CallModel } from './checks/linearizability/models/call-model.js';
import type { HistoryRecorder } from './checks/linearizability/recorder.js';
import type { HistoryVerdict, RunJudgement } from './checks/linearizability/run-history.js';
import * as history from './checks/linearizability/run-history.js';
import type { Call, Result } from './checks/linearizability/value.js';
import {
  type CampaignOptions,
  simulationOf as currentSimulationOf,
  type Simulation,
  seedsOf as seedsIn,
} from './checks/simulator/campaign/campaign.js';
import type { Seeds } from './checks/simulator/campaign/plan.js';
import type { SimulatedSystem } from './checks/simulator/simulated-system.js';
import type { ClientEffects } from './client/session-port.js';
import { commonDigest, type JournalIdentity } from './host/journal/format.js';
import { firstConfiguration } from './network/incarnation-filter.js';
import type { ActionTypes } from './refinement/definition.js';
import type { SystemTypes } from './refinement/system-types.js';
import type { TypedSystem } from './system/define/define-system.js';
import { type SeqNumTypes, uncheckedSeqNum } from './transformers/seq-num.js';

/**
 * Numbers a system's packets, and drops duplicates.
 * @deprecated Use `seqNum` of `ironkeel/transformers`, which also refuses a system that it cannot help.
 */
export const seqNum = <T extends ActionTypes & SystemTypes>(
  system: TypedSystem<T>,
  aboveMax?: number,
): TypedSystem<SeqNumTypes<T>> => uncheckedSeqNum(system, aboveMax);

/**
 * The digest of the settings that all nodes of a cluster share.
 * @deprecated Use `commonDigest`.
 */
export const configurationDigest = (
  identity: Omit<JournalIdentity, 'configuration'> & { readonly configuration?: number | string },
): string =>
  commonDigest({
    ...identity,
    configuration: typeof identity.configuration === 'number' ? identity.configuration : firstConfiguration,
  });

/**
 * What a port does for its client core.
 * @deprecated Use `ClientEffects`.
 */
export interface PortEffects<M, O> extends Pick<ClientEffects<M, O>, 'settled'> {
  send(...sent: Parameters<ClientEffects<M, O>['send']>): void;
  defer(): void;
}

/** Earlier releases took the limits themselves in place of `{ limits }`. */
const judgementOf = (options: RunJudgement & CheckLimits = {}): RunJudgement =>
  'stepsMax' in options || 'memoryBytesMax' in options || 'time' in options ? { limits: options } : options;

/** Checks the history of a finished run against the model of that name. Bare limits as `options` are deprecated. */
export const judgeRecorded = (
  model: ModelName,
  recorder: HistoryRecorder<Call, Result>,
  options?: RunJudgement | CheckLimits,
): HistoryVerdict => history.judgeRecorded(model, recorder, judgementOf(options));

/** Checks the history of a finished run against `model`. Bare limits as `options` are deprecated. */
export const judgeRecordedBy = <S, Op extends Call, Out extends Result>(
  model: CallModel<S, Op, Out>,
  recorder: HistoryRecorder<Call, Result>,
  options?: RunJudgement | CheckLimits,
): HistoryVerdict => history.judgeRecordedBy(model, recorder, judgementOf(options));

/** The seeds that a campaign, or its shard, runs. */
export const seedsOf: (options: Seeds | CampaignOptions) => readonly number[] = seedsIn;

/** The simulation of `system`, for campaigns. */
export const simulationOf = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
): Simulation & {
  /** @deprecated Use `silent` in the result of `tryCanaries`. */
  readonly silentCanaries: () => Promise<readonly string[]>;
} => {
  const simulation = currentSimulationOf(system);
  return { ...simulation, silentCanaries: async () => (await simulation.tryCanaries()).silent };
};
