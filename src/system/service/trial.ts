/**
 * Tests a service by itself, on generated sequences of requests. A bug in its own logic needs no cluster, and is
 * reported with the few requests that cause it.
 */

import { Random } from '../../checks/simulator/random.js';
import { ImpureStep } from '../../protocol/purity/pure.js';
import { equalValues, showValue } from '../../refinement/values/index.js';
import { type Check, holds, type Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { thrownAt } from '../../text/thrown-at.js';
import { ModuleFault } from '../modules.js';
import { evidenceOf } from '../predicates.js';
import { isRefusal, type Request } from './api.js';
import { type Definition, type Executed, execute } from './definition.js';
import { isFailure } from './language.js';
import { ReferenceService } from './reference.js';
import { RequestSource } from './workload.js';

const sequenceCount = 100;
const sequenceLength = 30;

export const noFailureRule = 'no request fails with an internal error';

export interface Trial {
  readonly verdict: Check;
  readonly sequences: readonly (readonly Request[])[];
  /** The names of the requests that succeeded at least once. */
  readonly accepted: ReadonlySet<string>;
  /** The names of the requests that changed the state at least once. */
  readonly writers: ReadonlySet<string>;
}

/** The rule that the outcome of a request breaks, if any. */
export const violationIn = ({ invariants }: Definition, { state, reply, thrown }: Executed): Violation | undefined => {
  if (isFailure(reply)) {
    const at = thrownAt((thrown as Error | undefined)?.stack);
    return { code: 'INVARIANT', rule: noFailureRule, evidence: { ...reply, ...(at && { at }) } };
  }
  for (const [rule, predicate] of Object.entries(invariants)) {
    const evidence = evidenceOf(predicate(state), () => ({ state: showValue(state) }));
    if (evidence !== undefined) return { code: 'INVARIANT', rule, evidence };
  }
  return undefined;
};

/**
 * `violationIn`, except for the bugs of earlier versions: those cannot be edited, and `latest` may exist to fix them.
 */
export const violationUnder = (
  latest: Definition,
  active: Definition,
  executed: Executed,
  isMigration = false,
): Violation | undefined =>
  active === latest || (isMigration && isFailure(executed.reply)) ? violationIn(active, executed) : undefined;

type OnStep = (request: Request, before: unknown, after: Executed) => void;

/** A request, a wait for the next timer, or the switch to a version. */
type Step = { readonly request: Request } | 'timer' | { readonly version: Definition };

/** Steps from the initial state of `start`. */
interface Script {
  readonly start: Definition;
  readonly latest: Definition;
  readonly steps: readonly Step[];
}

/** The time between two requests, in turn. */
const gapsMs = [1, 0, 7, 1, 100, 0, 2, 1500];

const impure = (name: string, { message }: ImpureStep): Violation => ({
  code: 'INVARIANT',
  rule: `${name} depends only on the state and its arguments, and its state can be stored`,
  evidence: { message },
});

/** The evidence of a violation lists the steps that led to it. */
const run = ({ start, latest, steps }: Script, onStep?: OnStep): Violation | undefined => {
  const reference = new ReferenceService(start);
  const lines: (() => string)[] = [];
  let [nowMs, name] = [0, ''];
  const take = (step: Step): Executed | undefined => {
    const { service, state, timers } = reference;
    if (step !== 'timer' && 'version' in step) {
      name = 'migrate';
      lines.push(() => `(switch to version ${step.version.version})`);
      return reference.switchTo(step.version, nowMs);
    }
    const timer = step === 'timer' ? timers[0] : undefined;
    const request = step === 'timer' ? timer?.request : step.request;
    if (request === undefined) return undefined;
    name = request.tag;
    nowMs = Math.max(nowMs + (gapsMs[lines.length % gapsMs.length] as number), (timer?.dueMs ?? 0) + 1);
    const note = timer || service.requests.get(name)?.isTimed ? ` (${timer ? 'timer ' : ''}at ${nowMs} ms)` : '';
    lines.push(() => service.language.lineOf(request) + note);
    const executed = timer ? reference.fire(timer, nowMs) : reference.execute(request, nowMs);
    onStep?.(request, state, executed);
    return executed;
  };
  let violation = violationUnder(latest, start, { state: start.init, reply: null });
  try {
    for (const step of steps) {
      const executed = violation === undefined ? take(step) : undefined;
      if (executed !== undefined) violation = violationUnder(latest, reference.service, executed, name === 'migrate');
    }
  } catch (error) {
    if (!(error instanceof ImpureStep)) throw error;
    violation = impure(name, error);
  }
  if (violation === undefined) return undefined;
  return {
    ...violation,
    evidence: { requests: lines.map((line) => line()).join('; ') || 'none', ...violation.evidence },
  };
};

const shrunk = (script: Script, found: Violation): Violation => {
  const { steps } = script;
  for (const [i, step] of [...steps.entries()].reverse()) {
    // The requests after a switch belong to the new version.
    if (step !== 'timer' && 'version' in step) continue;
    const fewer = { ...script, steps: steps.toSpliced(i, 1) };
    const violation = run(fewer);
    if (violation?.rule === found.rule) return shrunk(fewer, violation);
  }
  return found;
};

const stepsOf = (requests: readonly Request[], random: Random): readonly Step[] =>
  requests.flatMap((request): Step[] => (random.chance(0.2) ? [{ request }, 'timer'] : [{ request }]));

/** Some requests of each earlier version, each followed by its switch, and then `script`. */
const afterSwitches = (script: Script, random: Random): Script => {
  const { previous } = script.start;
  if (previous === undefined) return script;
  const source = new RequestSource(previous, random);
  const before = Array.from({ length: random.int(0, sequenceLength) }, () => source.next(random));
  const steps = [...stepsOf(before, random), { version: script.start }, ...script.steps];
  return afterSwitches({ ...script, start: previous, steps }, random);
};

const newTrial = (service: Definition): Trial => {
  // Saved runs depend on the generated requests, so timers and switches have a random source of their own.
  const [random, schedule] = [new Random(1), new Random(2)];
  const trial = { sequences: [] as Request[][], accepted: new Set<string>(), writers: new Set<string>() };
  const note: OnStep = ({ tag }, before, { state, reply, timerChanges }) => {
    if (!isRefusal(reply)) trial.accepted.add(tag);
    if (timerChanges !== undefined || !equalValues(before, state)) trial.writers.add(tag);
  };
  while (trial.sequences.length < sequenceCount) {
    const source = new RequestSource(service, random);
    const requests = Array.from({ length: sequenceLength }, () => source.next(random));
    trial.sequences.push(requests);
    const own: Script = { start: service, latest: service, steps: stepsOf(requests, schedule) };
    const script = trial.sequences.length % 2 === 0 ? afterSwitches(own, schedule) : own;
    const violation = run(script, note);
    if (violation !== undefined) return { ...trial, verdict: E.left(shrunk(script, violation)) };
  }
  return { ...trial, verdict: holds };
};

const trials = new WeakMap<Definition, Trial>();

/** The trial is deterministic, and runs once per process. */
export const trialOf = (service: Definition): Trial => {
  const trial = trials.get(service) ?? newTrial(service);
  trials.set(service, trial);
  return trial;
};

/** A check with requests that do nothing would pass any system. Throws a `ModuleFault` that asks for examples then. */
export const assertExercised = (service: Definition): void => {
  const { verdict, accepted, writers } = trialOf(service);
  if (E.isLeft(verdict)) return;
  for (const [tag, { args, examples, isRead }] of service.requests) {
    if (args.size === 0 || examples.length > 0 || (accepted.has(tag) && (isRead || writers.has(tag)))) continue;
    const fix = `add examples: [{ ${[...args.keys()].map((name) => `${name}: ...`).join(', ')} }] to it`;
    throw new ModuleFault(
      accepted.has(tag)
        ? `no generated "${tag}" request changed the state of ${service.name}: ${fix}, or declare it with "read" if it only reads`
        : `${service.name} refused every generated "${tag}" request, so the checks would not test it: ${fix}`,
    );
  }
};

const repliesIn = (service: Definition, requests: readonly Request[], order: string): readonly string[] => {
  const replies: string[] = [];
  let state = service.init;
  for (const i of [...order].map(Number)) {
    const executed = execute(service, state, requests[i] as Request);
    [state, replies[i]] = [executed.state, showValue(executed.reply)];
  }
  return replies;
};

/** How well three requests expose a wrong order, and the loss of either of the first two. */
const sensitivityOf = (service: Definition, requests: readonly Request[]): number => {
  const orders = ['012', '021', '102', '120', '201', '210'].map((order) => `${repliesIn(service, requests, order)}`);
  const [whole, ...partial] = ['012', '02', '12'].map((order) => repliesIn(service, requests, order)[2]);
  return (
    Math.min(3, new Set(orders).size) +
    partial.filter((reply) => reply !== whole).length +
    Number(whole !== repliesIn(service, requests, '2')[2])
  );
};

/** Requests for the model checker, as lines. The first three depend on their order as much as possible. */
export const conflictingLines = (service: Definition, count: number): readonly string[] => {
  const { sequences, writers } = trialOf(service);
  const windows = sequences.flatMap((requests) => [requests, requests.slice(3)]);
  const scores = windows.map((requests) => {
    const tags = requests.slice(0, 3).map(({ tag }) => tag);
    const writes = tags.filter((tag) => writers.has(tag)).length;
    return sensitivityOf(service, requests) * 4 + Math.min(2, writes) * 2 + new Set(tags).size;
  });
  const best = windows[scores.indexOf(Math.max(...scores))] ?? [];
  // One read shows a stale value, but it takes several to see a value go back.
  const reads = best.filter(({ tag }) => !writers.has(tag));
  const observers = [reads[0], reads[0], reads[1]].filter((read) => read !== undefined);
  return best
    .toSpliced(3, 0, ...observers)
    .slice(0, count)
    .map((request) => service.language.lineOf(request));
};
