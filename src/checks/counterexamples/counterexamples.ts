/** Creates, shrinks, replays and displays a system's counterexamples. */

import { moduleStepRefused } from '../../refinement/cluster/proved-module.js';
import { clusterIn } from '../../refinement/definition.js';
import { E } from '../../spec/prelude.js';
import { decisionCodes, probeSuffix } from '../simulator/checkers/decisions.js';
import type { RunOptions } from '../simulator/run-result.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { simulate } from '../simulator/simulator.js';
import { highestVersion } from '../simulator/version-offers.js';
import { type Counterexample, simulatorVersionIn } from './counterexample.js';
import {
  isSame,
  type Made,
  type MakeOptions,
  type ReplayedCounterexample,
  type ShownExecution,
  shownIn,
  stepsWithSidesMax,
} from './counterexample-results.js';
import { executeHealed } from './healed-run.js';
import type { PlainConstants } from './plain-constants.js';
import { clusterOf, headOf, plainSchedule, readSchedule, runOptionsOf, violationOf } from './plain-form.js';
import { protocolOnly } from './protocol-only.js';
import { type DrawnCluster, Recorder } from './recorder.js';
import { receivesIn, type Schedule } from './schedule.js';
import {
  type ExecutedStep,
  type Execution,
  execute,
  type FoundInSchedule,
  type ScheduledSystem,
} from './scheduled-run.js';
import { type Failing, kindOfViolation, type SearchLimits } from './search.js';
import { type Shrunk, shrink } from './shrink.js';
import { StallCauses } from './stall-causes.js';
import { subjectOf } from './subject.js';
import { WholeRuns } from './whole-runs.js';

export type {
  Made,
  MakeOptions,
  ReplayedCounterexample,
  ShownExecutedStep,
  ShownExecution,
} from './counterexample-results.js';

import { monitorRefused } from '../../refinement/monitor/monitor.js';
import { adoptionRefused } from '../../refinement/monitor/trial-adoptions.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { lacksLinks } from './hints.js';

/** A system's counterexamples. */
export interface Counterexamples {
  /** Runs a seed again and makes a counterexample of its violation. `Left`: one sentence on why there is none. */
  make(run: RunOptions, options: MakeOptions): Promise<E.Either<string, Made>>;
  /**
   * Executes the file twice, and compares the outcome with the recorded one. `Left` explains why the file does not fit
   * the system.
   */
  replay(file: Counterexample): Promise<E.Either<string, ReplayedCounterexample>>;
  /** Executes the file for display. Of a whole run, it keeps the last `windowSteps`. `Left` explains a failure. */
  show(file: Counterexample, windowSteps?: number): Promise<E.Either<string, ShownExecution>>;
}

/**
 * The counterexamples of a system. Without `plain`, clusters are regenerated from the seed, and shrinking a schedule
 * cannot remove hosts.
 */
export const counterexamplesOf = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  plain?: PlainConstants<T['constants']>,
): Counterexamples => new Maker(system, plain);

/** The decoded schedule of a file. */
interface ReadSchedule<C> {
  readonly cluster: DrawnCluster<C>;
  readonly schedule: Schedule;
  /** Whether the clients' history is judged. */
  readonly clients: boolean;
}

class Maker<T extends SystemTypes> implements Counterexamples {
  readonly #system: SimulatedSystem<T>;
  readonly #plain: PlainConstants<T['constants']> | undefined;
  readonly #wholeRuns: WholeRuns<T>;

  constructor(system: SimulatedSystem<T>, plain: PlainConstants<T['constants']> | undefined) {
    this.#system = system;
    this.#plain = plain;
    this.#wholeRuns = new WholeRuns(system);
  }

  async make(asked: RunOptions, options: MakeOptions): Promise<E.Either<string, Made>> {
    // A replay runs every check rather than a random selection. Do the same here, so that the file records the
    // violation that a replay will report.
    const run = { ...asked, drawChecks: false };
    const recorder = new Recorder<T>();
    const { found } = await simulate(recorder.watch(this.#system), run);
    if (found === undefined) return E.left(`seed ${run.seed} did not reproduce the violation`);
    const { cluster } = recorder;
    const clients = found.check === 'LIN' && !recorder.runsService;
    const schedule = clients ? recorder.scheduleWithClients : recorder.schedule;
    const traceHash = clients ? recorder.traceHashWithClients : recorder.traceHashOfHosts;
    const recorded = { steps: schedule.length, receives: receivesIn(schedule) };
    const system = { ...(await this.#systemFor(found)), lacksLinks: lacksLinks(run) };
    const execution = execute(system, cluster, schedule, { clients });
    const shows = execution.found?.code === found.code && execution.found.rule === found.rule;
    // A schedule's client history is reconstructed, so trust its verdict only if every step matches the run.
    if (!shows || (clients && execution.traceHash !== traceHash)) {
      const { hosts } = cluster;
      return E.right(await this.#wholeRuns.make(run, found, options, recorded, recorder.clients, hosts.length));
    }
    const start: Failing<DrawnCluster<T['constants']>> = { cluster, schedule: execution.happened, execution };
    const again = execute(system, cluster, execution.happened, { clients });
    // A schedule records neither lost writes nor hints, so its steps may differ from the run's. It has just shown the
    // violation without them.
    const mayDiffer = recorder.isFromDisk || recorder.hints.size > 0;
    // A run checks a step once it is on disk, and goes on meanwhile. A schedule ends at the faulty step.
    const endsSooner = execution.happened.length < schedule.length;
    const sameSteps = execution.traceHash === traceHash || mayDiffer || endsSooner;
    const deterministic = sameSteps && partedAt(execution, again) === undefined;
    const small =
      deterministic && options.shrink !== undefined ? this.#shrunk(system, start, options.shrink) : undefined;
    const { cluster: kept, execution: last, schedule: steps } = small ?? start;
    return E.right({
      counterexample: {
        ...headOf(this.#system.definition.name, run, options.plant, highestVersion(this.#system.definition, run)),
        cluster: clusterOf(this.#plain?.describe(kept.constants)),
        schedule: plainSchedule(last.happened, this.#system.definition.refinement.codec),
        violation: violationOf(last.found as FoundInSchedule),
        traceHash: last.traceHash,
      },
      recorded,
      kept: { steps: steps.length, receives: receivesIn(steps) },
      attempts: small?.attempts ?? 0,
      minimal: small?.minimal ?? false,
      healedAfter: undefined,
      deterministic,
    });
  }

  async replay(file: Counterexample): Promise<E.Either<string, ReplayedCounterexample>> {
    const read = await this.#read(file);
    if (E.isLeft(read)) return read;
    if (read.right === undefined) return this.#wholeRuns.replay(file);
    const { cluster, schedule, clients } = read.right;
    const system = await this.#systemOf(file);
    const options = { clients, healed: file.run.healed, traceHash: file.traceHash };
    const [one, two] = [0, 1].map(() => executeHealed(system, cluster, schedule, options)) as [Execution, Execution];
    return E.right({
      found: one.found,
      steps: one.happened.length,
      traceHash: one.traceHash,
      same: one.traceHash === file.traceHash && isSame(one.found, file),
      partedAt: partedAt(one, two),
    });
  }

  async show(file: Counterexample, windowSteps?: number): Promise<E.Either<string, ShownExecution>> {
    const read = await this.#read(file);
    if (E.isLeft(read)) return read;
    if (read.right === undefined) return this.#wholeRuns.show(file, windowSteps);
    const { cluster, schedule, clients } = read.right;
    const system = await this.#systemOf(file);
    const steps: ExecutedStep<T>[] = [];
    const { healed } = file.run;
    const { found } = executeHealed(system, cluster, schedule, {
      healed,
      traceHash: file.traceHash,
      clients,
      origin: 'own',
      sidesFrom: schedule.length - stepsWithSidesMax,
      onStep: (step) => steps.push(step),
    });
    const shown = shownIn(this.#system, cluster, steps);
    if (healed === undefined) return E.right({ ...shown, window: undefined, found });
    const causes = new StallCauses(this.#system, cluster.hosts, found ?? file.violation);
    for (const step of steps) causes.add(step);
    return E.right({ ...shown, window: { leftOut: 0, healedAfter: healed.after, ...causes.shown }, found });
  }

  async #systemOf(file: Counterexample): Promise<ScheduledSystem<T>> {
    const { run, violation } = file;
    if (run.episodes) return protocolOnly(this.#system, run.episodes.requests, violation.code === monitorRefused);
    // The schedules of simulator versions 1 and 2 were recorded without hints.
    return { ...(await this.#systemFor(violation)), lacksLinks: lacksLinks(run) || simulatorVersionIn(file) < 3 };
  }

  /** Returns the system, with its proved modules, decision rules or monitors enabled if `code` needs them. */
  async #systemFor({ code, rule }: { readonly code: string; readonly rule: string }): Promise<ScheduledSystem<T>> {
    if (decisionCodes.includes(code))
      return { ...this.#system, checksDecisions: true, probesDecisions: rule.endsWith(probeSuffix) };
    if (code === monitorRefused) return { ...this.#system, isMonitored: true };
    if (code === adoptionRefused) return { ...this.#system, isMonitored: true, triesAdoptions: true };
    const loadedProofs = code === moduleStepRefused ? await this.#system.proofs?.() : undefined;
    return loadedProofs === undefined ? this.#system : { ...this.#system, loadedProofs };
  }

  /** Decodes a file's schedule and cluster. The result is `undefined` for a whole-run counterexample. */
  async #read(file: Counterexample): Promise<E.Either<string, ReadSchedule<T['constants']> | undefined>> {
    if (file.schedule === null) return E.right(undefined);
    const isOfHistory = file.violation.check === 'LIN';
    const clients = isOfHistory || file.run.episodes !== undefined;
    const { scheduledClients } = await this.#systemOf(file);
    if (isOfHistory && scheduledClients === undefined)
      return E.left("the violation in the file concerns the client history, but this system's clients record none");
    const cluster = await this.#clusterOf(file);
    if (E.isLeft(cluster)) return cluster;
    const schedule = readSchedule(file.schedule, this.#system.definition.refinement.codec);
    if (E.isLeft(schedule)) return schedule;
    const made = E.tryCatch(() => file.run.episodes && scheduledClients?.(cluster.right.constants), String);
    if (E.isLeft(made)) return E.left(`a request in the file is not valid: ${made.left}`);
    return E.right({ cluster: cluster.right, schedule: schedule.right, clients });
  }

  /**
   * Shrinks with only the checks that the violation needs. If the result fails differently under all checks, shrinks
   * again with all of them.
   */
  #shrunk(
    system: ScheduledSystem<T>,
    start: Failing<DrawnCluster<T['constants']>>,
    limits: SearchLimits,
  ): Shrunk<DrawnCluster<T['constants']>> | undefined {
    const subject = subjectOf(system, this.#plain);
    const found = start.execution.found as FoundInSchedule;
    for (const everything of [false, true]) {
      const small = shrink(subject, start, found, limits, everything);
      const clients = found.check === 'LIN';
      const execution = execute(system, small.cluster, small.schedule, { clients });
      if (execution.found === undefined || kindOfViolation(execution.found) !== kindOfViolation(found)) continue;
      return { ...small, schedule: execution.happened, execution };
    }
    return undefined;
  }

  async #clusterOf({ cluster, run }: Counterexample): Promise<E.Either<string, DrawnCluster<T['constants']>>> {
    if (cluster === null) return this.#drawnAgain(run);
    if (this.#plain === undefined) return E.left('the system cannot build a cluster from the constants in the file');
    const described = clusterIn(cluster);
    const constants = this.#plain.restore(described);
    if (E.isLeft(constants)) return E.left(`the cluster in the file is not valid: ${constants.left.join('; ')}`);
    return E.right({ constants: constants.right, hosts: described.nodes.map((node) => node.address) });
  }

  async #drawnAgain(run: Counterexample['run']): Promise<E.Either<string, DrawnCluster<T['constants']>>> {
    const options = runOptionsOf(run);
    if (E.isLeft(options)) return options;
    const recorder = new Recorder<T>();
    await simulate(recorder.watch(this.#system), { ...options.right, steps: 1 });
    return E.right(recorder.cluster);
  }
}

/** The one-based step at which two executions diverge; `undefined` if they agree. */
const partedAt = (one: Execution, two: Execution): number | undefined => {
  for (let at = 0; at < Math.max(one.hashes.length, two.hashes.length); at++) {
    if (one.hashes[at] !== two.hashes[at]) return at + 1;
  }
  return one.found?.code === two.found?.code && one.found?.rule === two.found?.rule ? undefined : one.happened.length;
};
