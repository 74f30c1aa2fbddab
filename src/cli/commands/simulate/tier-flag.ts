/** `--tier`, and the mix of light and full runs without it. */
import { fullRunsMin, type Mix, runsPerFullRun } from '../../../checks/simulator/campaign/mix.js';
import type { AnyFaultName } from '../../../checks/simulator/faults/faults.js';
import { syncEvent, triggeredFaults } from '../../../checks/simulator/faults/triggers.js';
import { isLightFault } from '../../../checks/simulator/light/light-run.js';
import type { RunOptions, Tier } from '../../../checks/simulator/run-result.js';
import { UsageError } from '../../../platform/outcome.js';

/** The flags that decide the tiers, beside the options of the runs. */
export interface TierFlags {
  readonly tier?: Tier | undefined;
  readonly runs?: number | undefined;
  /** By default 1,000 in a full run, or unlimited with `--simulated-ms`. */
  readonly steps?: number | undefined;
  readonly thorough?: boolean | undefined;
}

/** The default of `--runs`. */
export const runsDefault = { mixed: fullRunsMin * runsPerFullRun, full: 100, link: 2 } as const;

/** With this many, a goal that one full run in 50 reaches is missed by one campaign in 5,000. */
const spareRunsDefault = 400;

/** Parses `--tier`. */
export const tierFlag = (text: string): Tier => {
  if (text === 'light' || text === 'full') return text;
  throw new UsageError(`--tier takes light or full, not "${text}".`);
};

/** The flag that asks for something that light runs lack, if any. */
const needOfFullRuns = (run: RunOptions): string | undefined => {
  const areAllFull = (faults: readonly AnyFaultName[]): boolean => faults.length > 0 && !faults.some(isLightFault);
  const selected: readonly AnyFaultName[] = run.reboots === true ? [...run.faults, 'reboot'] : run.faults;
  const forced = selected.filter((fault) => (run.strengths?.[fault] ?? 0) > 0);
  const trigger = run.triggers?.find(
    ({ fault, after }) => after === syncEvent || !isLightFault(triggeredFaults[fault]),
  );
  if (run.link !== undefined) return '--link';
  if (run.mutations !== undefined) return '--mutations';
  if (run.everyCrashPoint === true) return '--every-crash-point';
  if (areAllFull(selected)) return `--faults ${selected.join(',')}`;
  if (areAllFull(forced)) return `--strength for ${forced.join(', ')}`;
  return trigger && `--trigger ${trigger.fault}:${trigger.after}`;
};

/** The number and the tiers of a campaign's runs. `isSteered`: a plant has tuned the simulation for full runs. */
export const tiersFor = (
  { tier, runs, steps, thorough }: TierFlags,
  run: RunOptions,
  isSteered: boolean,
): Mix & Pick<RunOptions, 'tier'> & { readonly runs: number } => {
  const need = needOfFullRuns(run);
  const drawLightSteps = steps === undefined && run.simulatedMs === undefined;
  if (tier === 'light') {
    if (need !== undefined) throw new UsageError(`${need} needs full runs. Leave it out, or leave out --tier light.`);
    return { tier, drawLightSteps, runs: runs ?? runsDefault.mixed };
  }
  if (run.link !== undefined) return { runs: runs ?? runsDefault.link };
  const isTuned = isSteered || thorough === true || run.strengths !== undefined;
  if (tier === 'full' || need !== undefined || isTuned) return { runs: runs ?? runsDefault.full };
  const spareRuns = runs === undefined ? spareRunsDefault : 0;
  return { mixed: true, drawLightSteps, spareRuns, runs: runs ?? runsDefault.mixed };
};
