/** Adds up a campaign's results in seed order, so that the totals do not depend on which run finished first. */

import type { LinkedSteps } from '../../../refinement/cluster/proved-module.js';
import { addedCoverage, type MonitorCoverage } from '../checkers/monitor-coverage.js';
import type { GuidanceResult } from '../guidance/guide.js';
import { type LinkCosts, worstCosts } from '../links/link.js';
import type { Found, RunOptions, RunResult } from '../run-result.js';

/** The result of a campaign. */
export interface CampaignResult {
  readonly runs: number;
  /** How many of the runs were light; absent if none was. */
  readonly lightRuns?: number;
  readonly steps: number;
  readonly stepsChecked: number;
  readonly specSteps: number;
  readonly simulatedMs: number;
  /** The number of crash recoveries that were tested on copies of the disks. */
  readonly crashPoints: number;
  /** The longest liveness phase: host steps, and simulated milliseconds, from the heal to the goal. */
  readonly livenessStepsMax: number;
  readonly livenessMsMax: number;
  readonly faultsFired: Readonly<Record<string, number>>;
  /** For each expensive check that applied to some run, the number of runs that made it. */
  readonly checkedRuns?: Readonly<Record<string, number>>;
  /**
   * For each proved TLA+ module: the number of protocol steps that were checked against it, the total in those runs,
   * and the number of runs that were checked only in part.
   */
  readonly linkedSteps?: Readonly<Record<string, LinkedSteps & { readonly partialRuns: number }>>;
  /** Whether the self-tests were skipped, because this build had passed them. */
  readonly selfTestsCached?: boolean;
  readonly reached: Readonly<Record<string, number>>;
  /** At most one violation, because a campaign stops at the first in seed order. */
  readonly found: readonly Found[];
  /** The run that ended the campaign early: one of its seeds, or a run of the self-tests. */
  readonly foundIn: RunOptions | undefined;
  /** Coverage goals that no run reached. The campaign did not test these situations. */
  readonly unreached: readonly string[];
  /** Actions of the protocol that no run took. */
  readonly unreachedActions?: readonly string[];
  /** For each kind of check, the number of runs to which it applied. */
  readonly checked?: Readonly<Record<string, number>>;
  /** The clients' completed requests, by operation; absent without clients. */
  readonly completed?: Readonly<Record<string, number>>;
  /** The clients' aborted requests, by operation; absent if there were none. */
  readonly aborted?: Readonly<Record<string, number>>;
  /** What the runs showed about the monitor's link; absent without a monitor. */
  readonly monitor?: MonitorCoverage;
  /** Why the campaign proves nothing, although it found no violation. */
  readonly inconclusive?: string;
  /** The highest costs of the runs on links; absent without such runs. */
  readonly linkCosts?: LinkCosts;
  /** Absent unless the campaign was guided. */
  readonly guidance?: GuidanceResult;
  /** Set only if the campaign made exactly one run. */
  readonly traceHash: string | undefined;
  /** Whether all requested runs finished, or all runs up to a violation. */
  readonly complete: boolean;
  /** Seeds whose second run took other steps than the first. */
  readonly differing: readonly number[];
  /** Seeds for which a check was inconclusive, with the reason. */
  readonly undecided: readonly { readonly seed: number; readonly why: string }[];
  /** One sentence for each self-test that could not be run. */
  readonly untried: readonly string[];
  /** The runs that were in progress when the time limit expired. */
  readonly givenUpIn: readonly string[];
}

/** A finished run. `same` says whether a repeat had the same trace, and is `undefined` without a repeat. */
export interface CampaignRun {
  readonly options: RunOptions;
  readonly result: RunResult;
  readonly same: boolean | undefined;
}

const summed = ['steps', 'stepsChecked', 'specSteps', 'simulatedMs', 'crashPoints'] as const;

const addTo = (sums: Record<string, number>, more: Readonly<Record<string, number>>): void => {
  for (const [name, count] of Object.entries(more)) sums[name] = (sums[name] ?? 0) + count;
};

/** A check that exceeds the step limit may only be slow, so it ends the campaign without a verdict. */
const timeoutOfCheck = (result: RunResult | undefined): CampaignResult['undecided'][number] | undefined => {
  if (result?.endless !== true || result.found?.check !== 'JUDGE') return undefined;
  const { node, evidence } = result.found;
  const why = `a check of ${node} was ${evidence.message}; raise --step-limit, or look for an infinite loop in the protocol, its checks or its clients`;
  return { seed: result.seed, why };
};

/** Adds up runs in campaign order, up to the first violation. The runs may be reported in any order. */
export class CampaignSums {
  readonly #early = new Map<number, CampaignRun>();
  readonly #sums = { steps: 0, stepsChecked: 0, specSteps: 0, simulatedMs: 0, crashPoints: 0 };
  readonly #max = { livenessStepsMax: 0, livenessMsMax: 0 };
  readonly #faultsFired: Record<string, number> = {};
  readonly #checkedRuns: Record<string, number> = {};
  readonly #linkedSteps: Record<string, Record<keyof LinkedSteps | 'partialRuns', number>> = {};
  readonly #reached: Record<string, number> = {};
  readonly #actions: Record<string, number> = {};
  readonly #checked: Record<string, number> = {};
  #completed: Record<string, number> | undefined;
  #aborted: Record<string, number> | undefined;
  readonly #differing: number[] = [];
  readonly #undecided: { readonly seed: number; readonly why: string }[] = [];
  readonly #givenUpIn: string[] = [];
  readonly #untried: readonly string[];
  readonly #runsAsked: number;
  readonly #runsMin: number;
  readonly #selfTestsCached: boolean;
  #violating: CampaignRun | undefined;
  #traceHash: string | undefined;
  #linkCosts: LinkCosts | undefined;
  #monitor: MonitorCoverage | undefined;
  #runs = 0;
  #lightRuns = 0;

  /**
   * `untried` describes the self-tests that could not run. The campaign is complete after `runsAsked` runs, or after at
   * least `runsMin` runs once every coverage goal is reached.
   */
  constructor(runsAsked: number, untried: readonly string[] = [], selfTestsCached = false, runsMin = runsAsked) {
    this.#runsMin = runsMin;
    this.#selfTestsCached = selfTestsCached;
    this.#runsAsked = runsAsked;
    this.#untried = untried;
  }

  /** The number of runs added so far, up to the first gap or violation. */
  get runs(): number {
    return this.#runs;
  }

  /** Whether nothing more can change the result. */
  get complete(): boolean {
    if (this.#violating !== undefined || this.#runs === this.#runsAsked) return true;
    return this.#runs >= this.#runsMin && this.goals.reached === this.goals.all;
  }

  /** Host steps so far. */
  get steps(): number {
    return this.#sums.steps;
  }

  /** Goals that some run reached, of all goals seen. */
  get goals(): { readonly reached: number; readonly all: number } {
    const counts = Object.values(this.#reached);
    return { reached: counts.filter((count) => count > 0).length, all: counts.length };
  }

  /** Takes the run at `place` of the campaign, counting from 0. */
  add(place: number, run: CampaignRun): void {
    this.#early.set(place, run);
    for (let next = this.#early.get(this.#runs); next !== undefined; next = this.#early.get(this.#runs)) {
      if (this.complete) return;
      this.#early.delete(this.#runs);
      this.#addNext(next);
    }
  }

  /** Records the run that a thread was executing when the time limit expired. */
  giveUp(where: string): void {
    this.#givenUpIn.push(where);
  }

  result(): CampaignResult {
    const reached = this.#reached;
    // After a timeout, earlier runs may be missing. A violation in a later run must still be reported.
    const early = [...this.#early].sort(([a], [b]) => a - b).map(([, run]) => run);
    const last = this.#violating ?? early.find(({ result }) => result.found !== undefined);
    const timedOut = timeoutOfCheck(last?.result);
    const violating = timedOut === undefined ? last : undefined;
    const completed = this.#completed;
    const isVacuous = last === undefined && completed !== undefined && Object.values(completed).every((n) => n === 0);
    const cause = this.#aborted ? 'the cluster only aborted them' : 'check that the clients recognize the replies';
    return {
      runs: this.#runs,
      ...(this.#lightRuns > 0 && { lightRuns: this.#lightRuns }),
      ...this.#sums,
      ...this.#max,
      ...(this.#linkCosts && { linkCosts: this.#linkCosts }),
      faultsFired: this.#faultsFired,
      checkedRuns: this.#checkedRuns,
      linkedSteps: this.#linkedSteps,
      selfTestsCached: this.#selfTestsCached,
      reached,
      found: violating?.result.found === undefined ? [] : [violating.result.found],
      foundIn: last?.options,
      unreached: Object.keys(reached).filter((goal) => reached[goal] === 0),
      unreachedActions: Object.keys(this.#actions).filter((action) => this.#actions[action] === 0),
      traceHash: this.#runs === 1 ? this.#traceHash : undefined,
      complete: this.complete,
      differing: this.#differing,
      undecided: timedOut === undefined ? this.#undecided : [...this.#undecided, timedOut],
      checked: this.#checked,
      ...(completed && { completed }),
      ...(this.#aborted && { aborted: this.#aborted }),
      ...(this.#monitor && { monitor: this.#monitor }),
      ...(this.#monitor?.idle !== undefined && { inconclusive: this.#monitor.idle }),
      ...(isVacuous && { inconclusive: `no client request completed; ${cause}` }),
      untried: this.#untried,
      givenUpIn: this.#givenUpIn,
    };
  }

  #addNext(run: CampaignRun): void {
    const { result, same } = run;
    this.#runs++;
    if (result.tier === 'light') this.#lightRuns++;
    for (const name of summed) this.#sums[name] += result[name];
    this.#max.livenessStepsMax = Math.max(this.#max.livenessStepsMax, result.livenessSteps);
    this.#max.livenessMsMax = Math.max(this.#max.livenessMsMax, result.livenessMs);
    addTo(this.#faultsFired, result.faultsFired);
    if (result.reboots !== undefined) addTo(this.#faultsFired, { reboot: result.reboots });
    addTo(this.#reached, result.reached);
    addTo(this.#actions, result.actions ?? {});
    for (const [check, wasMade] of Object.entries(result.checks ?? {}))
      addTo(this.#checkedRuns, { [check]: Number(wasMade) });
    for (const [module, steps] of Object.entries(result.linkedSteps ?? {})) {
      this.#linkedSteps[module] ??= { linked: 0, total: 0, partialRuns: 0 };
      addTo(this.#linkedSteps[module], { ...steps, partialRuns: Number(steps.linked < steps.total) });
    }
    for (const [check, applied] of Object.entries(result.checked ?? {}))
      addTo(this.#checked, { [check]: Number(applied) });
    if (result.completed !== undefined) {
      this.#completed ??= {};
      addTo(this.#completed, result.completed);
    }
    if (result.aborted !== undefined) {
      this.#aborted ??= {};
      addTo(this.#aborted, result.aborted);
    }
    if (result.linkCosts !== undefined) this.#linkCosts = worstCosts(this.#linkCosts, result.linkCosts);
    this.#monitor = addedCoverage(this.#monitor, result.monitor);
    this.#traceHash = result.traceHash;
    if (result.found !== undefined) this.#violating = run;
    if (result.inconclusive !== undefined) this.#undecided.push({ seed: result.seed, why: result.inconclusive });
    if (same === false) this.#differing.push(result.seed);
  }
}
