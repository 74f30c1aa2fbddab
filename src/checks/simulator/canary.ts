/**
 * Canaries: a system that is changed so that a check must report it, one change for each check. A campaign whose
 * canaries are not reported shows nothing: its checks do not look (Fonseca et al., EuroSys 2017: checkers that "passed"
 * when they were broken). A canary is only as good as the system that carries it, so that is tried in the same
 * clusters.
 */
import { reductionObligation } from '../../refinement/host/obligation.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { endPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type Canary, canariesOf } from './canary/canaries.js';
import { Occasions } from './canary/occasions.js';
import { sureOfTheEnd } from './endless.js';
import type { RunOptions, RunResult } from './run-result.js';
import type { SimulatedSystem } from './simulated-system.js';
import type { Patience } from './watchdog.js';

/** Runs a changed system. */
type Simulate<T extends SystemTypes> = (system: SimulatedSystem<T>, options: RunOptions) => Promise<RunResult>;

/** A run with what it came to. */
export interface DoneRun {
  readonly options: RunOptions;
  readonly result: RunResult;
}

/** What the canaries showed. */
export interface CanaryReport {
  /** A sentence for each canary that was not reported: a check does not look. */
  readonly silent: readonly string[];
  /** A sentence for each check that no canary could try, because the system does too little. */
  readonly untried: readonly string[];
  /** The unchanged system violates something by itself: what canaries say of its checks is worth nothing then. */
  readonly violating: DoneRun | undefined;
}

/** No faults: a canary shows that a check reports, not that it finds. */
const options: Omit<RunOptions, 'seed'> = { steps: 200, faults: [], nodes: undefined };

/** Clusters in which a canary is looked for: what it needs may not happen in the first. */
const seedsMax = 16;

/** Tries every canary. Throws `OutOfTime` as `simulate` does. */
export const tryCanaries = async <T extends SystemTypes>(
  whole: SimulatedSystem<T>,
  simulate: Simulate<T>,
  patience: Patience = {},
): Promise<CanaryReport> => {
  // No canary is meant for these, which could report it before the check that it tries.
  const system: SimulatedSystem<T> = { ...whole, conduct: undefined, detours: undefined };
  const tally = new Tally();
  for (let seed = 1; seed <= seedsMax && !tally.complete; seed++) {
    const occasions = new Occasions();
    const run = { ...options, seed };
    const unchanged = await sureOfTheEnd(() => simulate(occasions.watch(system), { ...run, ...patience }));
    if (unchanged.found !== undefined)
      return { silent: [], untried: [], violating: { options: run, result: unchanged } };
    for (const canary of canariesOf(system, occasions, unchanged)) {
      if (!tally.wants(canary)) continue;
      const { found } = await simulate(canary.changed, { ...run, ...patience });
      tally.add(canary, found?.code);
    }
  }
  return { ...tally.report(), violating: undefined };
};

/** What is known of one canary. */
interface Tried {
  readonly codes: readonly string[];
  occasion: boolean;
  reported: boolean;
  /** What was reported in its place first. */
  other: string | undefined;
}

/** What became of each canary. */
class Tally {
  readonly #canaries = new Map<string, Tried>();

  /** Whether every canary was reported. */
  get complete(): boolean {
    return this.#canaries.size > 0 && [...this.#canaries.values()].every(({ reported }) => reported);
  }

  /** Whether to run the canary in the cluster at hand. */
  wants({ planted, codes, occasion }: Canary<unknown>): boolean {
    const known = this.#canaries.get(planted) ?? { codes, occasion: false, reported: false, other: undefined };
    this.#canaries.set(planted, known);
    known.occasion ||= occasion;
    return occasion && !known.reported;
  }

  add({ planted, codes }: Canary<unknown>, code: string | undefined): void {
    const canary = this.#canaries.get(planted) as Tried;
    canary.reported = code !== undefined && codes.includes(code);
    canary.other ??= code;
  }

  report(): Omit<CanaryReport, 'violating'> {
    const canaries = [...this.#canaries];
    const shown = new Set(canaries.flatMap(([, { reported, codes }]) => (reported ? codes : [])));
    const silent = canaries.filter(([, { occasion, reported }]) => occasion && !reported);
    const untried = canaries.filter(([, { occasion, codes }]) => !occasion && !codes.some((code) => shown.has(code)));
    return {
      silent: [
        ...(E.isRight(sendBeforeReceive())
          ? ['a send before a receive was planted, but the reduction obligation was not violated.']
          : []),
        ...silent.map(
          ([planted, { other }]) => `${planted} was planted, but the checks reported ${other ?? 'nothing'}.`,
        ),
      ],
      untried: untried.map(
        ([planted]) => `${planted} could not be tested: ${seedsMax} fault-free runs had too little activity.`,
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
