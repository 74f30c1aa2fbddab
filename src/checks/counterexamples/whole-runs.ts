/**
 * Counterexamples that a schedule cannot express, such as liveness violations. The file holds the run's options, and
 * the seed reproduces its steps.
 */

import { Random } from '../../platform/random.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { Found, RunOptions, RunResult } from '../simulator/run-result.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { simulate } from '../simulator/simulator.js';
import { highestVersion } from '../simulator/version-offers.js';
import type { Counterexample } from './counterexample.js';
import {
  isSame,
  type Made,
  type MakeOptions,
  type ReplayedCounterexample,
  type ShownExecution,
  shownIn,
  stepsWithSidesMax,
} from './counterexample-results.js';
import { lacksLinks } from './hints.js';
import { headOf, runOptionsOf, violationOf } from './plain-form.js';
import { Recorder } from './recorder.js';
import { smallerRun } from './run-search.js';
import { receivesIn, type Schedule } from './schedule.js';
import {
  type ExecutedStep,
  type Execution,
  type ExecutionOptions,
  execute,
  type FoundInSchedule,
} from './scheduled-run.js';
import { StallCauses } from './stall-causes.js';

/** By default, only this many final steps are displayed. */
const windowStepsDefault = 200;

export class WholeRuns<T extends SystemTypes> {
  readonly #system: SimulatedSystem<T>;

  constructor(system: SimulatedSystem<T>) {
    this.#system = system;
  }

  /** A counterexample of `found`, which `run` leads to. */
  async make(
    run: RunOptions,
    found: Found,
    { plant, shrink: limits }: MakeOptions,
    recorded: Made['recorded'],
    clients: number,
    nodes: number,
  ): Promise<Made> {
    const endMs = limits === undefined ? 0 : limits.nowMs() + limits.msMax;
    const find = async (options: RunOptions) => (await simulate(this.#system, options)).found;
    const more = () => limits !== undefined && limits.nowMs() < endMs;
    const allowsNodes = (count: number): boolean => this.#canDraw({ ...run, nodes: count });
    const { run: small, attempts, minimal } = await smallerRun(find, run, found, { nodes, clients, allowsNodes }, more);
    const recorder = new Recorder<T>();
    const again = await simulate(recorder.watch(this.#system), small);
    const twice = await simulate(this.#system, small);
    const head = headOf(this.#system.definition.name, small, plant, highestVersion(this.#system.definition, small));
    return {
      counterexample: {
        ...head,
        cluster: null,
        schedule: null,
        violation: violationOf(again.found ?? found),
        traceHash: recorder.traceHash,
      },
      recorded,
      kept: { steps: recorder.schedule.length, receives: receivesIn(recorder.schedule) },
      attempts,
      minimal: limits !== undefined && minimal,
      healedAfter: stepsBeforeHeal(again),
      deterministic: again.traceHash === twice.traceHash,
    };
  }

  /** A system refuses a cluster size by throwing in `draw`. */
  #canDraw(run: RunOptions): boolean {
    return E.isRight(E.tryCatch(() => this.#system.draw(new Random(run.seed).fork(), run), String));
  }

  /** Repeats the file's run twice, to detect nondeterminism. `Left` explains why its options are invalid. */
  async replay(file: Counterexample): Promise<E.Either<string, ReplayedCounterexample>> {
    const options = runOptionsOf(file.run);
    if (E.isLeft(options)) return options;
    const [one, two] = [new Recorder<T>(), new Recorder<T>()];
    const { found } = await simulate(one.watch(this.#system), options.right);
    await simulate(two.watch(this.#system), options.right);
    const violation = found === undefined ? undefined : { ...found, check: found.check as FoundInSchedule['check'] };
    return E.right({
      found: violation,
      steps: one.schedule.length,
      traceHash: one.traceHash,
      same: one.traceHash === file.traceHash && isSame(violation, file),
      partedAt: one.traceHash === two.traceHash ? undefined : one.schedule.length,
    });
  }

  /** The last `windowSteps` of the run, executed as a schedule. `Left`: why that is not possible. */
  async show(file: Counterexample, windowSteps = windowStepsDefault): Promise<E.Either<string, ShownExecution>> {
    const options = runOptionsOf(file.run);
    if (E.isLeft(options)) return options;
    const recorder = new Recorder<T>();
    const result = await simulate(recorder.watch(this.#system), options.right);
    const withClients = this.#system.scheduledClients !== undefined && !recorder.runsService;
    const cluster = { ...recorder.cluster, hosts: [...recorder.cluster.hosts, ...recorder.libraries] };
    const schedule = recorder.scheduleWithClients.filter(({ node }) => withClients || cluster.hosts.includes(node));
    const stall = result.found?.code === 'NO_PROGRESS' ? result.found : undefined;
    const replayed = (
      how: ExecutionOptions<T>,
    ):
      | { readonly window: Window<T>; readonly causes: StallCauses<T> | undefined; readonly execution: Execution }
      | undefined => {
      const window = new Window<T>(windowSteps);
      const causes = stall && new StallCauses(this.#system, cluster.hosts, stall);
      const execution = execute({ ...this.#system, lacksLinks: lacksLinks(options.right) }, cluster, schedule, {
        ...how,
        hints: recorder.hints,
        clients: withClients,
        origin: 'own',
        sidesFrom: schedule.length - Math.min(windowSteps, stepsWithSidesMax),
        onStep: (step) => {
          window.add(step);
          causes?.add(step);
        },
      });
      const expected = withClients ? recorder.traceHashWithClients : recorder.traceHash;
      return execution.traceHash === expected ? { window, causes, execution } : undefined;
    };
    // The simulation above has judged every step in full, so cheaper checks suffice. Try the cluster-wide checks first,
    // because only they compute the spec's states. If the steps differ from the run's, replay with the recorded
    // restarts instead, which the cluster's judge cannot follow, and then also with each host's own code.
    const { restarts, constantsOf } = recorder;
    const shown =
      replayed({ judged: 'changes' }) ??
      replayed({ judged: 'changes of hosts', restarts }) ??
      (constantsOf && replayed({ judged: 'changes of hosts', restarts, constantsOf }));
    if (shown === undefined)
      return E.left('the run cannot be exported, because replaying its schedule gives different steps');
    const { window, causes, execution } = shown;
    const { found } = result;
    const steps = window.steps;
    const at = steps.length - 1;
    return E.right({
      ...shownIn(this.#system, cluster, steps, window.before, window.specBefore),
      window: {
        leftOut: execution.happened.length - steps.length,
        healedAfter: placeAfter(schedule, stepsBeforeHeal(result), new Set(cluster.hosts)),
        ...causes?.shown,
      },
      found: found && { ...found, check: found.check as FoundInSchedule['check'], at },
    });
  }
}

const stepsBeforeHeal = ({ steps, livenessSteps }: RunResult): number => steps - livenessSteps;

/** How many steps of hosts and clients there are up to and including the hosts' step number `count`, from 1. */
const placeAfter = (schedule: Schedule, count: number, hosts: ReadonlySet<EndPoint>): number => {
  let seen = 0;
  for (const [at, { node }] of schedule.entries()) {
    if (seen === count) return at;
    if (hosts.has(node)) seen++;
  }
  return schedule.length;
};

/** The last steps of an execution, and the states before them. */
class Window<T extends SystemTypes> {
  readonly steps: ExecutedStep<T>[] = [];
  /** Each host's state at the start of the window. A host that took no earlier step has no entry. */
  readonly before = new Map<EndPoint, T['state']>();
  readonly #size: number;
  #specBefore: T['spec'] | undefined;

  constructor(size: number) {
    this.#size = size;
  }

  /** `undefined` if the window holds every step. */
  get specBefore(): T['spec'] | undefined {
    return this.#specBefore;
  }

  add(step: ExecutedStep<T>): void {
    this.steps.push(step);
    const left = this.steps.length > this.#size ? this.steps.shift() : undefined;
    if (left === undefined) return;
    if (left.after !== undefined) this.before.set(left.scheduled.node, left.after);
    this.#specBefore = left.spec;
  }
}
