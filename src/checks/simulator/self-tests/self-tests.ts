/**
 * Checker self-tests ("canaries"). Each injects a bug that a specific check must report, because a broken checker would
 * pass every run (Fonseca et al., EuroSys 2017). The unmodified system first runs in the same clusters, so that its own
 * bugs are not mistaken for the injected ones.
 */
import { reductionObligation } from '../../../refinement/host/obligation.js';
import type { SystemTypes } from '../../../refinement/system-types.js';
import { endPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { sureOfTheEnd } from '../endless.js';
import type { RunOptions, RunResult } from '../run-result.js';
import type { SimulatedSystem } from '../simulated-system.js';
import type { Patience } from '../watchdog.js';
import { type SelfTest, selfTestsOf } from './catalog.js';
import { tryClusterChecks } from './cluster-checks.js';
import { decisionSelfTestsOf } from './decision-checks.js';
import { Occasions } from './occasions.js';
import { optionalSelfTestsOf, withoutLiveness } from './optional-checks.js';

/** Simulates one run of a system, which may contain an injected bug. */
type Simulate<T extends SystemTypes> = (system: SimulatedSystem<T>, options: RunOptions) => Promise<RunResult>;

/** A run's options and result. */
export interface DoneRun {
  readonly options: RunOptions;
  readonly result: RunResult;
}

/** The result of the checker self-tests. */
export interface CanaryReport {
  /** One sentence for each injected bug that its check missed. */
  readonly silent: readonly string[];
  /** One sentence for each self-test that could not run, because the system had too little activity. */
  readonly untried: readonly string[];
  /** A run in which the unmodified system failed. The self-tests are meaningless in that case. */
  readonly violating: DoneRun | undefined;
}

/** No faults are needed: a self-test only shows that a check can fail. */
const options: Omit<RunOptions, 'seed'> = { steps: 200, faults: [], nodes: undefined };

/** The maximum number of seeds per self-test. The first may not trigger the injected bug. */
const seedsMax = 16;

type Tier = NonNullable<RunOptions['tier']>;

/**
 * The options of self-test run number `i`. Light runs use every third seed, because only those seeds check liveness.
 * The first light run is short, because it nearly always suffices.
 */
export const runOf = (tier: Tier, i: number): RunOptions =>
  tier === 'full' ? { ...options, seed: i + 1 } : { ...options, tier, seed: 3 * i + 1, ...(i === 0 && { steps: 100 }) };

const tryTier = async <T extends SystemTypes>(
  whole: SimulatedSystem<T>,
  simulate: Simulate<T>,
  patience: Patience,
  tier: Tier,
): Promise<CanaryReport> => {
  // These could report a planted bug before the check that it is meant for.
  const plain: SimulatedSystem<T> = { ...whole, conduct: undefined, detours: undefined, decisions: undefined };
  const prefix = tier === 'light' ? 'in light runs, ' : '';
  const tally = new Tally(prefix);
  for (let i = 0; i < seedsMax && !tally.complete; i++) {
    const occasions = new Occasions();
    const run = runOf(tier, i);
    const system = tier === 'light' && i === 0 ? withoutLiveness(plain) : plain;
    const unchanged = await sureOfTheEnd((given) => simulate(occasions.watch(system), given), { ...run, ...patience });
    if (unchanged.found !== undefined)
      return { silent: [], untried: [], violating: { options: run, result: unchanged } };
    const optional = optionalSelfTestsOf(system, whole, occasions, unchanged);
    const ofDecisions = decisionSelfTestsOf(system, whole.decisions, occasions);
    for (const canary of [...selfTestsOf(system, occasions, unchanged), ...optional, ...ofDecisions]) {
      if (!tally.wants(canary)) continue;
      const { found } = await simulate(canary.changed, { ...run, ...canary.options, ...patience });
      tally.add(canary, found?.code);
    }
    // Do not wait for every self-test. Two of them cover the state comparison, and in many systems one never applies,
    // so the loop would try all seeds in vain.
    if (tier === 'light' && hasPassed(tally.report())) break;
  }
  const runs = Array.from({ length: seedsMax }, (_, i) => ({ ...runOf(tier, i), ...patience }));
  const dropped = [...(await tryClusterChecks(plain, simulate, runs))].flatMap(([planted, rule]) =>
    rule === undefined ? [`${prefix}${planted} was planted, but the checks reported nothing.`] : [],
  );
  const { silent, untried } = tally.report();
  return { silent: [...silent, ...dropped], untried, violating: undefined };
};

const hasPassed = ({ silent, untried }: Omit<CanaryReport, 'violating'>): boolean =>
  silent.length + untried.length === 0;

/** Runs the self-tests of each tier, up to the first tier that fails. Throws `OutOfTime` as `simulate` does. */
export const tryCanaries = async <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  simulate: Simulate<T>,
  patience: Patience = {},
  tiers: readonly Tier[] = ['full', 'light'],
): Promise<CanaryReport> => {
  // A node's monitor would report some injected bugs before the check under test does.
  const unmonitored = { ...system, definition: { ...system.definition, monitor: undefined } };
  for (const tier of tiers) {
    const report = await tryTier(unmonitored, simulate, patience, tier);
    if (!hasPassed(report) || report.violating !== undefined) return report;
  }
  return { silent: [], untried: [], violating: undefined };
};

/** The status of one self-test. */
interface Tried {
  readonly codes: readonly string[];
  occasion: boolean;
  reported: boolean;
  /** The first violation code that was reported. It is shown if the expected code never is. */
  other: string | undefined;
}

/** Collects the outcomes of the self-tests. */
class Tally {
  readonly #selfTests = new Map<string, Tried>();
  readonly #prefix: string;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /** Whether every injected bug was reported. */
  get complete(): boolean {
    return this.#selfTests.size > 0 && [...this.#selfTests.values()].every(({ reported }) => reported);
  }

  /** Registers a self-test, and returns whether to run it with the current seed. */
  wants({ planted, codes, occasion }: SelfTest<unknown>): boolean {
    const known = this.#selfTests.get(planted) ?? { codes, occasion: false, reported: false, other: undefined };
    this.#selfTests.set(planted, known);
    known.occasion ||= occasion;
    return occasion && !known.reported;
  }

  add({ planted, codes }: SelfTest<unknown>, code: string | undefined): void {
    const canary = this.#selfTests.get(planted) as Tried;
    canary.reported = code !== undefined && codes.includes(code);
    canary.other ??= code;
  }

  report(): Omit<CanaryReport, 'violating'> {
    const canaries = [...this.#selfTests];
    const shown = new Set(canaries.flatMap(([, { reported, codes }]) => (reported ? codes : [])));
    const silent = canaries.filter(([, { occasion, reported }]) => occasion && !reported);
    const untried = canaries.filter(([, { occasion, codes }]) => !occasion && !codes.every((code) => shown.has(code)));
    return {
      silent: [
        ...(E.isRight(sendBeforeReceive())
          ? ['a send before a receive was planted, but the reduction obligation was not violated.']
          : []),
        ...silent.map(
          ([planted, { other }]) =>
            `${this.#prefix}${planted} was planted, but the checks reported ${other ?? 'nothing'}.`,
        ),
      ],
      untried: untried.map(
        ([planted]) =>
          `${this.#prefix}${planted} could not be tested: ${seedsMax} fault-free runs had too little activity.`,
      ),
    };
  }
}

const sendBeforeReceive = () => {
  const [source, target] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1')];
  const bytes = new Uint8Array();
  return reductionObligation([
    { tag: 'send', target, bytes },
    { tag: 'receive', source, bytes },
  ]);
};
