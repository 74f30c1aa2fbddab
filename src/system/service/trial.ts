/**
 * Tests a service by itself, on generated sequences of requests. A bug in its own logic needs no cluster, and is
 * reported with the few requests that cause it.
 */

import { Random } from '../../checks/simulator/random.js';
import { applyWords } from '../../protocol/purity/machine.js';
import { ImpureStep, pureStep } from '../../protocol/purity/pure.js';
import { equalValues, showValue } from '../../refinement/values/index.js';
import { type Check, holds, type Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { thrownAt } from '../../text/thrown-at.js';
import { ModuleFault } from '../modules.js';
import { evidenceOf } from '../predicates.js';
import { isRefusal, type Request } from './api.js';
import { type Definition, type Executed, execute } from './definition.js';
import { isFailure } from './language.js';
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

type OnStep = (request: Request, before: unknown, after: Executed) => void;

const run = (service: Definition, requests: readonly Request[], onStep?: OnStep): Violation | undefined => {
  let last: Executed = { state: service.init, reply: null };
  for (const request of requests) {
    const violation = violationIn(service, last);
    if (violation !== undefined) return violation;
    const { state } = last;
    try {
      const words = applyWords(request.tag);
      last = pureStep(words, (before: unknown) => execute(service, before, request))(state);
    } catch (error) {
      if (!(error instanceof ImpureStep)) throw error;
      const rule = `${request.tag} depends only on the state and its arguments, and its state can be stored`;
      return { code: 'INVARIANT', rule, evidence: { message: error.message } };
    }
    onStep?.(request, state, last);
  }
  return violationIn(service, last);
};

const shrunk = (service: Definition, requests: readonly Request[], found: Violation): Violation => {
  for (let i = requests.length - 1; i >= 0; i--) {
    const fewer = requests.toSpliced(i, 1);
    const violation = run(service, fewer);
    if (violation?.rule === found.rule) return shrunk(service, fewer, violation);
  }
  const lines = requests.map((request) => service.language.lineOf(request));
  return { ...found, evidence: { requests: lines.join('; ') || 'none', ...found.evidence } };
};

const newTrial = (service: Definition): Trial => {
  const random = new Random(1);
  const trial = { sequences: [] as Request[][], accepted: new Set<string>(), writers: new Set<string>() };
  while (trial.sequences.length < sequenceCount) {
    const source = new RequestSource(service, random);
    const requests = Array.from({ length: sequenceLength }, () => source.next(random));
    trial.sequences.push(requests);
    const violation = run(service, requests, ({ tag }, before, { state, reply }) => {
      if (!isRefusal(reply)) trial.accepted.add(tag);
      if (!equalValues(before, state)) trial.writers.add(tag);
    });
    if (violation !== undefined) return { ...trial, verdict: E.left(shrunk(service, requests, violation)) };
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
