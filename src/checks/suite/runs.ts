/** A suite's simulated runs. They are executed once, and shared by the cases of all checks. */

import { thrownAt } from '../../platform/text/thrown-at.js';
import { checkName } from '../../refinement/check-kind.js';
import { adoptionRefused } from '../../refinement/monitor/trial-adoptions.js';
import { showValue } from '../../refinement/values/index.js';
import type { CheckKind } from '../../spec/check.js';
import { type AnyFaultName, selectedFaults, selectFaults } from '../simulator/faults/faults.js';
import { lightStepsOf } from '../simulator/light/light-run.js';
import type { Found, RunOptions, RunResult } from '../simulator/run-result.js';
import { versionFlagsOf } from '../simulator/simulator-version.js';
import { type SuiteBudget, type SuiteCase, SuiteFailure } from './suite-case.js';

const hostSteps = 'every host step is allowed by the protocol and meets the reduction obligation';

/** The case that fails for each kind of violation. The table is total, so no violation can go unreported. */
const caseOf: Readonly<Record<CheckKind, string>> = {
  RC: hostSteps,
  RED: hostSteps,
  HOST: hostSteps,
  JUDGE: hostSteps,
  LOG: hostSteps,
  SEC: 'unauthorized input stops no node',
  INV: 'every step of the cluster keeps every invariant',
  REF: 'every step of the cluster refines the service',
  DUR: 'a node stores a step before its packets leave, and recovers it',
  LIN: 'the client history is linearizable',
  LIVE: 'requests complete after the faults heal',
};

/** The case that fails if a trial adoption leads to a refusal. */
export const adoptionCaseName = "the monitor's link can adopt the state of a running node";

const caseNameOf = ({ code, check }: Found): string => (code === adoptionRefused ? adoptionCaseName : caseOf[check]);

/** An abort passes the checks of replies and of liveness, so each request also needs another reply. */
const onlyAborted = (results: readonly RunResult[]): readonly string[] =>
  [...new Set(results.flatMap(({ aborted = {} }) => Object.keys(aborted)))]
    .filter((request) => results.every(({ completed }) => (completed?.[request] ?? 0) === 0))
    .map((request) => `a reply to ${request} that is no abort`);

/** The settings and coverage goals of a suite's runs. */
export interface RunsPlan extends SuiteBudget {
  /** The system's current protocol version; 1 if absent. */
  readonly protocolVersion?: number | undefined;
  readonly lightRuns: number;
  /** The faults under which the system claims to be safe. */
  readonly faults: readonly AnyFaultName[];
  /** `undefined` for all of the system's goals. */
  readonly goals: readonly string[] | undefined;
  readonly drawChecks: boolean | undefined;
}

const evidenceBudget = 2000;

/** Keeps a failing run as a regression. */
type Save = (options: RunOptions, result: RunResult) => Promise<void>;

/** Runs seeds of one system. */
export class Runs {
  readonly #system: string;
  readonly #run: (options: RunOptions) => Promise<RunResult>;
  readonly #budget: RunsPlan;
  readonly #save: Save | undefined;
  #results: Promise<readonly RunResult[]> | undefined;

  constructor(
    system: string,
    run: (options: RunOptions) => Promise<RunResult>,
    budget: RunsPlan,
    save: Save | undefined,
  ) {
    this.#system = system;
    this.#run = run;
    this.#budget = budget;
    this.#save = save;
  }

  /** One case for each group of checks, and one for the goals. */
  cases(): readonly SuiteCase[] {
    return [
      ...[...new Set(Object.values(caseOf))].map((name) => ({ name, run: () => this.nothingFoundBy(name) })),
      { name: 'the runs reach their coverage goals', run: () => this.#goalsReached() },
    ];
  }

  /** Makes one run. Throws `SuiteFailure` if it fails or is inconclusive. */
  async passes(options: RunOptions): Promise<void> {
    const { found, inconclusive } = await this.#run({ ...options, stepMsMax: this.#budget.stepMsMax });
    if (found !== undefined) throw this.failure(options, found);
    if (inconclusive !== undefined) throw new SuiteFailure(`seed ${options.seed} is inconclusive: ${inconclusive}`);
  }

  /** Saves a run as a regression if it fails, and if the suite is configured to. */
  async keep(options: RunOptions): Promise<void> {
    if (this.#save === undefined) return;
    const result = await this.#run({ ...options, stepMsMax: this.#budget.stepMsMax });
    if (result.found !== undefined) await this.#save(options, result);
  }

  /** The results of all seeds, computed on first use. */
  all(): Promise<readonly RunResult[]> {
    this.#results ??= this.#runAll();
    return this.#results;
  }

  #optionsOf({ seed, tier }: Pick<RunResult, 'seed' | 'tier'>): RunOptions {
    const { steps, faults } = this.#budget;
    const full = { seed, steps, ...selectFaults(faults), nodes: undefined };
    return tier === undefined ? full : { ...full, tier, steps: Math.min(steps, lightStepsOf(seed)) };
  }

  /**
   * Yields full and light runs, evenly interleaved. While coverage goals remain unreached and no run has failed, it
   * then adds up to `runs` more full runs.
   */
  *#plan(results: readonly RunResult[]): Generator<RunOptions> {
    const { seed, runs, lightRuns } = this.#budget;
    for (let full = 0, light = 0; full < runs || light < lightRuns;) {
      const isFull = full < runs && full * lightRuns <= light * runs;
      yield this.#optionsOf(isFull ? { seed: seed + full++ } : { seed: seed + light++, tier: 'light' });
    }
    const lacksGoals = (): boolean => results.every(({ found }) => !found) && this.#unreached(results).length > 0;
    for (let i = runs; i < 2 * runs && lacksGoals(); i++) yield this.#optionsOf({ seed: seed + i });
  }

  async #runAll(): Promise<readonly RunResult[]> {
    const results: RunResult[] = [];
    const { stepMsMax, drawChecks } = this.#budget;
    for (const options of this.#plan(results)) {
      results.push(await this.#run({ ...options, stepMsMax, drawChecks }));
      // Stop after a hung step, since each further run could take another full timeout.
      if (results.at(-1)?.endless === true) break;
    }
    return results;
  }

  #unreached(results: readonly RunResult[]): readonly string[] {
    const goals = this.#budget.goals ?? Object.keys(results[0]?.reached ?? {});
    const unreached = goals.filter((goal) => results.every(({ reached }) => (reached[goal] ?? 0) === 0));
    return this.#budget.goals === undefined ? [...unreached, ...onlyAborted(results)] : unreached;
  }

  /** Throws `SuiteFailure` if a run has a violation that belongs to the case `name`. */
  async nothingFoundBy(name: string): Promise<void> {
    for (const result of await this.all()) {
      const { seed, found, inconclusive } = result;
      if (found !== undefined && caseNameOf(found) === name) {
        await this.#save?.(this.#optionsOf(result), result);
        throw this.failure(this.#optionsOf(result), found);
      }
      if (inconclusive !== undefined && name === caseOf.LIN)
        throw new SuiteFailure(`seed ${seed} is inconclusive: ${inconclusive}`);
    }
  }

  /** Each goal must be reached by at least one run. */
  async #goalsReached(): Promise<void> {
    const results = await this.all();
    const unreached = this.#unreached(results);
    if (unreached.length === 0) return;
    throw new SuiteFailure(
      `${results.length} runs of ${this.#system} from seed ${this.#budget.seed} never reached: ${unreached.join(', ')}; increase the runs or steps`,
    );
  }

  /** The error for a failing run. */
  failure(options: RunOptions, found: Found): SuiteFailure {
    const { seed, steps } = options;
    const faults = selectedFaults(options);
    const where = found.step > 0 ? `step ${found.step} of ${found.node}` : found.node;
    const place = thrownAt(found.evidence.stack);
    const subset = faults.join() === this.#budget.faults.join() ? '' : ` --faults ${faults.join(',') || 'none'}`;
    const nodes = options.nodes === undefined ? '' : ` --nodes ${options.nodes}`;
    const tier = options.tier === 'light' ? ' --tier light' : '';
    const versions = versionFlagsOf(options, this.#budget.protocolVersion);
    const command = `npx ironkeel simulate ${this.#system} --seed ${seed} --runs 1 --steps ${steps}${subset}${nodes}${tier} ${versions}`;
    return new SuiteFailure(
      [
        `${found.code} (${checkName(found.check)}) in seed ${seed}, ${where}: ${found.rule}`,
        ...(place === undefined ? [] : [`thrown at ${place}`]),
        showValue(found.evidence, evidenceBudget),
        ...(found.trace.at(-1)?.events ?? []).map((event) => `  ${event}`),
        `again: IRONKEEL_SEED=${seed} npx vitest run -t "${this.#system} refines"`,
        `or: ${command}`,
      ].join('\n'),
    );
  }
}
