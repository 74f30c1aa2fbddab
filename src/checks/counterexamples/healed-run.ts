/** Executes a schedule that ends on a healed network, and checks the replies and `eventually` over that end. */
import { reported } from '../../refinement/check-kind.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { both, type Healed, noProgress, type Progress } from '../simulator/checkers/progress.js';
import { recoveries } from '../simulator/checkers/recoveries.js';
import { answersTo } from '../simulator/users/simulated-users.js';
import type { Counterexample } from './counterexample.js';
import type { DrawnCluster } from './recorder.js';
import { RequestHistory } from './request-history.js';
import { receivesIn, type Schedule } from './schedule.js';
import {
  type ExecutedStep,
  type Execution,
  type ExecutionOptions,
  execute,
  type ScheduledSystem,
} from './scheduled-run.js';

/** The steps before the faults healed, the nodes that ran on, and for how long. */
export type HealedEnd = NonNullable<Counterexample['run']['healed']>;

const noGoal: Progress = { withinMs: 0, withinSteps: 0, reached: () => true, waitingFor: () => [] };

/**
 * The system's `eventually`, and the end of all recoveries. The simulator adds the time that it allows for replies, so
 * a stall must outlast that too.
 */
export const goalOf = <T extends SystemTypes>(
  { definition, eventually, askedService }: ScheduledSystem<T>,
  constants: T['constants'],
  healed: Healed<T['state']>,
): Progress => {
  const goals = [eventually?.(constants, healed), recoveries(definition.returning, healed)];
  const goal = goals.reduce<Progress>((all, one) => (one ? both(all, one) : all), noGoal);
  const { withinMs, withinSteps } = askedService ? answersTo([]) : noGoal;
  return { ...goal, withinMs: goal.withinMs + withinMs, withinSteps: goal.withinSteps + withinSteps };
};

/**
 * Like `execute`. Changed code may send packets that the schedule never delivers, and would then stall through no fault
 * of its own. A stall therefore counts only if the steps still have the recorded `traceHash`.
 */
export const executeHealed = <T extends SystemTypes>(
  system: ScheduledSystem<T>,
  cluster: DrawnCluster<T['constants']>,
  schedule: Schedule,
  {
    healed,
    traceHash,
    ...options
  }: ExecutionOptions<T> & { readonly healed: HealedEnd | undefined; readonly traceHash?: string },
): Execution => {
  if (healed === undefined) return execute(system, cluster, schedule, options);
  const { constants, hosts } = cluster;
  const states = new Map(hosts.map((me) => [me, system.definition.refinement.protocol.init(constants, me)]));
  const running = hosts.filter((host) => healed.running.includes(host));
  const goal = goalOf(system, constants, { running, stateOf: (host) => states.get(host) as T['state'] });
  let isReached = false;
  const onStep = (step: ExecutedStep<T>): void => {
    if (step.after !== undefined) states.set(step.scheduled.node, step.after);
    isReached ||= step.scheduled.id >= healed.after && goal.reached();
    options.onStep?.(step);
  };
  const history = system.scheduledClients?.(constants);
  const watched = history ? { ...system, scheduledClients: () => history } : system;
  const execution = execute(watched, cluster, schedule, { ...options, onStep });
  const owed = history instanceof RequestHistory ? history.owedBy(running, system.exceptions) : [];
  const isFair =
    receivesIn(execution.happened) === receivesIn(schedule) &&
    execution.traceHash === (traceHash ?? execution.traceHash);
  if (execution.found !== undefined || (isReached && owed.length === 0) || !isFair) return execution;
  const crashes = hosts.filter((host) => !running.includes(host)).map((host) => `  ${host} has crashed`);
  const missed: Progress = {
    ...goal,
    waitingFor: () => [
      ...owed.map(({ request }) => `a reply to '${request.asked}' of ${request.client}`),
      ...(isReached ? [] : goal.waitingFor()),
    ],
    waitingClients: () => owed.map(({ request }) => request.client as EndPoint),
  };
  const stall = reported(noProgress(missed, schedule.length - healed.after, healed.forMs, crashes));
  return {
    ...execution,
    found: { ...stall, node: 'cluster', at: schedule.length - 1, stoppedBeforeRelease: undefined },
  };
};
