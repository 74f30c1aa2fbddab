/**
 * Tests a service by itself, on fixed sequences of requests. Simulated clients and models take their requests from
 * these sequences, so saved runs depend on them. search.ts goes further.
 */

import { Random } from '../platform/random.js';
import { growthOf } from '../protocol/values/footprint.js';
import { equalValues, showValue } from '../refinement/values/index.js';
import { type Check, holds } from '../spec/check.js';
import { E } from '../spec/prelude.js';
import { isRefusal, type Request } from './api.js';
import { Callers, requestCallers } from './callers.js';
import { type Definition, execute, type RequestDefinition } from './definition.js';
import { ModuleFault } from './modules/modules.js';
import { failureOf, hasEffect, type OnStep, type Script, type Step, shrunk } from './script.js';
import { RequestSource } from './workload.js';

export { noFailureRule, violationUnder } from './script.js';

const sequenceCount = 100;
const sequenceLength = 30;

/** A state explodes if it has grown by `bytes`, and `leaps` requests each added far more than any before. */
const exploding = { bytes: 4 * 1024 * 1024, leaps: 7 };

export interface Trial {
  readonly verdict: Check;
  readonly sequences: readonly (readonly Request[])[];
  /** The names of the requests that succeeded at least once. */
  readonly accepted: ReadonlySet<string>;
  /** The names of the requests that changed the state at least once. */
  readonly writers: ReadonlySet<string>;
  /** The names of the latest version's requests that took effect at least once. */
  readonly effective: ReadonlySet<string>;
  /** Set if the trial stopped because the state multiplies. A simulation would then fill the heap. */
  readonly explosion?: string;
}

const stepsOf = (requests: readonly Request[], random: Random): readonly Step[] =>
  requests.flatMap((request): Step[] => {
    const step = { request, caller: requestCallers.get(request) ?? null };
    return random.chance(0.2) ? [step, 'timer'] : [step];
  });

/** Some requests of each earlier version, each followed by its switch, and then `script`. */
const afterSwitches = (script: Script, random: Random, callerSeed: number): Script => {
  const { previous } = script.start;
  if (previous === undefined) return script;
  const source = new RequestSource(previous, random).calledBy(new Callers(previous, callerSeed));
  const before = Array.from({ length: random.int(0, sequenceLength) }, () => source.next(random));
  const steps = [...stepsOf(before, random), { version: script.start }, ...script.steps];
  return afterSwitches({ ...script, start: previous, steps }, random, callerSeed);
};

/** The sequence is shorter than usual if the state explodes. */
const drawSequence = (service: Definition, random: Random, callerSeed: number): Request[] => {
  const source = new RequestSource(service, random).calledBy(new Callers(service, callerSeed));
  const requests: Request[] = [];
  let [bytes, leaps, largest] = [0, 0, 0];
  while (requests.length < sequenceLength && (bytes < exploding.bytes || leaps < exploding.leaps)) {
    const before = source.state;
    requests.push(source.next(random));
    const grown = growthOf(before, source.state).bytes;
    if (grown > 1.5 * largest) [leaps, largest] = [leaps + 1, grown];
    bytes += grown;
  }
  return requests;
};

const newTrial = (service: Definition, isLate: () => boolean): Trial | undefined => {
  // Saved runs depend on the generated requests, so timers and switches have a random source of their own.
  const [random, schedule] = [new Random(1), new Random(2)];
  const trial = {
    sequences: [] as Request[][],
    accepted: new Set<string>(),
    writers: new Set<string>(),
    effective: new Set<string>(),
  };
  const note: OnStep = (request, before, executed, version) => {
    const { tag } = request;
    const { state, reply, timerChanges, events } = executed;
    if (version === service && !trial.effective.has(tag) && hasEffect(service, request, before, executed))
      trial.effective.add(tag);
    if (!isRefusal(reply)) trial.accepted.add(tag);
    if ((timerChanges ?? events) !== undefined || !equalValues(before, state)) trial.writers.add(tag);
  };
  while (trial.sequences.length < sequenceCount) {
    if (isLate()) return undefined;
    const callerSeed = trial.sequences.length;
    const requests = drawSequence(service, random, callerSeed);
    trial.sequences.push(requests);
    const own: Script = { start: service, latest: service, steps: stepsOf(requests, schedule) };
    const script = trial.sequences.length % 2 === 0 ? afterSwitches(own, schedule, callerSeed) : own;
    const failure = failureOf(script, note);
    if (failure !== undefined) return { ...trial, verdict: E.left(shrunk(failure).violation) };
    if (requests.length < sequenceLength) {
      const explosion = `the state of ${service.name} multiplied to several megabytes in ${requests.length} requests, so the checks stopped: bound what "${requests.at(-1)?.tag}" adds to it`;
      return { ...trial, verdict: holds, explosion };
    }
  }
  return { ...trial, verdict: holds };
};

const trials = new WeakMap<Definition, Trial>();

/** Like `trialOf`, but `undefined` if `isLate` returns true before the trial has finished. */
export const trialWithin = (service: Definition, isLate: () => boolean): Trial | undefined => {
  const trial = trials.get(service) ?? newTrial(service, isLate);
  if (trial !== undefined) trials.set(service, trial);
  return trial;
};

/** The trial is deterministic, and runs once per process. */
export const trialOf = (service: Definition): Trial => trialWithin(service, () => false) as Trial;

/** What to tell the author of a request that never took effect. */
const adviceFor = (service: Definition, tag: string, wasAccepted: boolean): string => {
  const { args, examples } = service.requests.get(tag) as RequestDefinition;
  const fix =
    examples.length > 0
      ? 'correct its "examples", which had no effect either'
      : `add examples: [{ ${[...args.keys()].map((name) => `${name}: ...`).join(', ')} }] to it`;
  return wasAccepted
    ? `no generated "${tag}" request changed the state of ${service.name}: ${fix}, or declare it with "read" if it only reads`
    : `${service.name} refused every generated "${tag}" request, so the checks would not test it: ${fix}`;
};

/** A check with requests that do nothing would pass any system. Throws a `ModuleFault` that asks for examples then. */
export const assertExercised = (service: Definition): void => {
  const { verdict, accepted, writers, explosion } = trialOf(service);
  if (E.isLeft(verdict)) return;
  if (explosion !== undefined) throw new ModuleFault(explosion);
  const idle = [...service.requests].filter(
    ([tag, { args, isRead, isInternal }]) =>
      args.size > 0 && !isInternal && !(accepted.has(tag) && (isRead || writers.has(tag))),
  );
  // An example may need a state that only the longer sequences of the search reach, so `untestedRequests` judges those.
  if (idle.every(([, { examples }]) => examples.length > 0)) return;
  throw new ModuleFault(idle.map(([tag]) => adviceFor(service, tag, accepted.has(tag))).join(';\n  '));
};

/**
 * The requests that took effect neither in the trial nor in `search`. Each one with arguments that clients can send
 * gets a doubt, because examples can reach it. The others are only named.
 */
export const untestedRequests = (
  service: Definition,
  search: Pick<Trial, 'accepted' | 'effective'>,
): { readonly doubts: readonly string[]; readonly names: readonly string[] } => {
  const { accepted, effective } = trialOf(service);
  const names = [...service.requests.keys()].filter((tag) => !effective.has(tag) && !search.effective.has(tag));
  const doubts = names
    .filter((tag) => service.requests.get(tag)?.args.size !== 0 && !service.requests.get(tag)?.isInternal)
    .map((tag) => adviceFor(service, tag, accepted.has(tag) || search.accepted.has(tag)));
  return { doubts, names };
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
