/** Confirms a failing behavior with the ordinary checks, and shrinks it to a counterexample. */

import { fewer } from '../../platform/fewer.js';
import { withoutPurityChecks } from '../../protocol/purity/pure.js';
import { endsWithin, stepMsMaxDefault } from '../../refinement/ends-within.js';
import { monitorRefused } from '../../refinement/monitor/monitor.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { bootSource } from '../../spec/boot.js';
import type { Made } from '../counterexamples/counterexample-results.js';
import { executeHealed, type HealedEnd } from '../counterexamples/healed-run.js';
import type { PlainConstants } from '../counterexamples/plain-constants.js';
import { clusterOf, headOf, plainSchedule, violationOf } from '../counterexamples/plain-form.js';
import { protocolOnly } from '../counterexamples/protocol-only.js';
import type { SentRequest } from '../counterexamples/request-history.js';
import { receivesIn, type Schedule } from '../counterexamples/schedule.js';
import { type Execution, execute, type FoundInSchedule } from '../counterexamples/scheduled-run.js';
import type { SearchLimits } from '../counterexamples/search.js';
import { shrink } from '../counterexamples/shrink.js';
import { subjectOf } from '../counterexamples/subject.js';
import { highestVersion } from '../simulator/version-offers.js';
import { Behavior, type Setting } from './behavior.js';
import type { Plan } from './plan.js';

/** A behavior whose replay failed. */
export interface Confirmed<T extends SystemTypes> {
  readonly setting: Setting<T>;
  readonly plan: Plan;
  readonly requests: readonly SentRequest[];
  readonly execution: Execution;
  readonly found: FoundInSchedule;
  /** Present for a stall. */
  readonly healed: HealedEnd | undefined;
}

export const confirm = <T extends SystemTypes>(
  { setting, plan, cluster, clients, convergence }: Behavior<T>,
  stepMsMax = stepMsMaxDefault,
): Confirmed<T> | undefined => {
  const requests = clients?.sent ?? [];
  const system = protocolOnly(setting.system, requests, true);
  const healed = typeof convergence === 'object' ? convergence : undefined;
  const execution = executeHealed(system, setting.cluster, cluster.schedule, { clients: true, stepMsMax, healed });
  const { found } = execution;
  return found && { setting, plan, requests, execution, found, healed: found.check === 'LIVE' ? healed : undefined };
};

/** Removing events is fast, and the rest is still a behavior that the system's claims allow. */
const withFewerEvents = <T extends SystemTypes>(first: Confirmed<T>, goesOn: () => boolean): Confirmed<T> => {
  const { setting, plan } = first;
  const checkedAfter = plan.checkedAfter === 'step' ? 'step' : 'event';
  let best = new Behavior(setting, { ...plan, checkedAfter });
  const search = (): void => {
    const rule = best.run();
    const fails = (events: Plan['events']): boolean => {
      const candidate = new Behavior(setting, { ...plan, checkedAfter, events });
      if (candidate.run() !== rule) return false;
      best = candidate;
      return true;
    };
    fewer(plan.events, fails, goesOn);
  };
  withoutPurityChecks(() => endsWithin(stepMsMaxDefault, search));
  return confirm(best) ?? first;
};

/** A real node takes no step before its boot input. */
const bootsFirst = (schedule: Schedule, hosts: readonly string[]): boolean =>
  schedule.every(({ life, receives }) => life === undefined || receives[0]?.source === bootSource) &&
  hosts.every((host) => {
    const first = schedule.find(({ node }) => node === host);
    return first === undefined || first.receives[0]?.source === bootSource;
  });

const withFewerSteps = <T extends SystemTypes>(
  { setting: { system, cluster }, requests, execution, found }: Confirmed<T>,
  plain: PlainConstants<T['constants']> | undefined,
  limits: SearchLimits,
) => {
  const replayed = protocolOnly(system, requests, found.code === monitorRefused);
  const subject = subjectOf(replayed, plain);
  const boots = system.definition.refinement.protocol.boot !== undefined;
  // The clients' rules apply whatever the violation is.
  const run: typeof subject.run = (of, schedule, judged) =>
    subject.run(of, !boots || bootsFirst(schedule, of.hosts) ? schedule : [], judged, true);
  const start = { cluster, schedule: execution.happened, execution };
  const keepsClocks = subject.keepsClocks === true || start.schedule.some(({ instant }) => instant);
  const small = shrink({ ...subject, keepsClocks, run, keepsSteps: true, simpler: () => [] }, start, found, limits);
  const last = execute(replayed, small.cluster, small.schedule, { clients: true });
  return last.found && { ...small, execution: last };
};

/** Shrinks a finding within `limits`, or not at all without them. */
export const counterexampleOf = <T extends SystemTypes>(
  first: Confirmed<T>,
  plain: PlainConstants<T['constants']> | undefined,
  limits: SearchLimits | undefined,
): Made => {
  const { system, cluster, run } = first.setting;
  const { may } = first.plan;
  const { definition } = system;
  const endMs = limits === undefined ? 0 : limits.nowMs() + limits.msMax;
  const short = limits ? withFewerEvents(first, () => limits.nowMs() < endMs) : first;
  // The shrinker of schedules drops, repeats and reorders packets. Any protocol stalls without its packets.
  const mayDropSteps = may.loss && may.duplicate && may.reorder && short.healed === undefined;
  const small =
    limits && mayDropSteps ? withFewerSteps(short, plain, { ...limits, msMax: endMs - limits.nowMs() }) : undefined;
  const { happened, traceHash, found = short.found } = (small ?? short).execution;
  const head = headOf(definition.name, run, undefined, highestVersion(definition, run));
  const sizeOf = (schedule: Schedule): Made['kept'] => ({ steps: schedule.length, receives: receivesIn(schedule) });
  return {
    counterexample: {
      ...head,
      run: { ...head.run, episodes: { requests: [...short.requests] }, ...(short.healed && { healed: short.healed }) },
      cluster: clusterOf(plain?.describe((small?.cluster ?? cluster).constants)),
      schedule: plainSchedule(happened, definition.refinement.codec),
      violation: violationOf(found),
      traceHash,
    },
    recorded: sizeOf(first.execution.happened),
    kept: sizeOf(happened),
    attempts: small?.attempts ?? 0,
    minimal: limits !== undefined && limits.nowMs() < endMs,
    healedAfter: short.healed?.after,
    deterministic: true,
  };
};
