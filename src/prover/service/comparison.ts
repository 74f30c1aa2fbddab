/**
 * Tests the encoding as a part of each proof. For generated states and requests, the symbolic step and the formulas of
 * the claims must agree with the real code. Half of the states are mutated, so that the claims also fail.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Random } from '../../platform/random.js';
import { asReloaded } from '../../protocol/purity/reloaded.js';
import { showValue } from '../../refinement/values/index.js';
import type { Request } from '../../services/api.js';
import { scalarsIn } from '../../services/arguments.js';
import { Callers } from '../../services/callers.js';
import type { Executed, RequestDefinition } from '../../services/definition.js';
import { claimHolds } from '../../services/ensures.js';
import { isFailure } from '../../services/language.js';
import { executeMigration } from '../../services/migration.js';
import { VariedRequests } from '../../services/varied-requests.js';
import { lift, mapKindOf } from '../interpreter/lift.js';
import * as P from '../interpreter/paths.js';
import { evaluate } from '../logic/evaluate.js';
import { Undecided } from '../logic/solver.js';
import * as T from '../logic/terms.js';
import { inAnyOrder, realOf } from '../state/real-values.js';
import { Slot } from '../state/slots.js';
import { stored } from '../state/stored.js';
import type { Model } from './model.js';
import { anyReadings, executeOnce, type Sample, type Step, withConstants, withReadings } from './runs.js';
import { anyArguments, anyCaller } from './shapes.js';
import { applyMigration, applyRequest, type Formula, formulaOf, stepFormulas } from './steps.js';

interface StoredMap extends Iterable<readonly [unknown, unknown]> {
  readonly size: number;
  get(key: unknown): unknown;
  set(key: unknown, value: unknown): StoredMap;
  delete(key: unknown): StoredMap;
}

/** A state of the same type that is probably unreachable, because the proof also reasons about those. */
const mutated = (value: unknown, numbers: readonly number[], random: Random): unknown => {
  if (typeof value === 'bigint') return random.pick([value + 1n, value - 1n, 0n]);
  if (Number.isSafeInteger(value))
    return random.pick(
      [(value as number) + 1, (value as number) - 1, 0, ...numbers.slice(0, 3)].filter(Number.isSafeInteger),
    );
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array)
    return typeof value === 'boolean' ? !value : value;
  const entries = mapKindOf(value) ? [...(value as StoredMap)] : Object.entries(value);
  if (entries.length === 0) return value;
  const [key, part] = random.pick(entries);
  const [, other] = random.pick(entries);
  const changed = mutated(part, numbers, random);
  if (Array.isArray(value)) return random.pick([value.slice(1), [...value, other], value.with(Number(key), changed)]);
  if (!mapKindOf(value)) return { ...value, [key as string]: changed };
  const map = value as StoredMap;
  return random.pick([map.delete(key), map.set(key, other), map.set(key, changed)]);
};

const agrees = (model: unknown, real: unknown): boolean => {
  if (typeof model !== 'object' || model === null || typeof real !== 'object' || real === null)
    return model === real || Object.is(model, real);
  if (mapKindOf(model) || mapKindOf(real)) {
    const [a, b] = [model, real] as [StoredMap, StoredMap];
    return (
      mapKindOf(a) === mapKindOf(b) && a.size === b.size && [...a].every(([key, value]) => agrees(value, b.get(key)))
    );
  }
  if (inAnyOrder.has(model) && Array.isArray(model) && Array.isArray(real)) {
    const rest = [...real];
    const take = (item: unknown): boolean =>
      rest.some((other, i) => agrees(item, other) && rest.splice(i, 1).length === 1);
    return model.length === real.length && model.every(take);
  }
  const names = Object.keys(model).sort();
  return (
    isDeepStrictEqual(names, Object.keys(real).sort()) &&
    names.every((name) => agrees(Reflect.get(model, name), Reflect.get(real, name)))
  );
};

/** A world of real inputs. `guess` decides what the encoding leaves open. */
const worldOf = (inputs: Readonly<Record<string, unknown>>, guess: number): T.World & { isOpen: boolean } => {
  const values: unknown[] = [];
  // No number of the code is as large, so a code is never taken for one.
  const firstCode = 1n << 80n;
  const world = {
    isOpen: false,
    apply: (fn: T.Unknown, args: readonly bigint[]) => fn.value?.(world, args) ?? (fn.sort === 'Bool' ? false : 0n),
    keys: (table: T.Unknown, outer: readonly bigint[]) => table.keys?.(world, outer) ?? [],
    input: (name: string) => inputs[name],
    codeOf: (value: unknown) =>
      firstCode + BigInt(values.includes(value) ? values.indexOf(value) : values.push(value) - 1),
    decode: (code: bigint) => values[Number(code - firstCode)] ?? '',
    choose: (count: number) => {
      world.isOpen = true;
      return guess % count;
    },
  };
  return world;
};

/** What one step gives. `verdicts` has one entry for each claim, which is absent if the claim's path is refused. */
interface Observed {
  readonly state: unknown;
  readonly reply: unknown;
  readonly verdicts: readonly (boolean | undefined)[];
}

const realVerdicts = (
  { service }: Model,
  before: unknown,
  request: Step['request'],
  { state, reply }: Executed,
  isChanged: boolean,
  hasStepClaims: boolean,
): readonly boolean[] => {
  const holds = (predicate: (state: unknown) => unknown): boolean =>
    claimHolds((one) => [true, undefined].includes(predicate(one) as boolean), state);
  const invariants = Object.values(service.invariants).map(holds);
  if (request === 'migrate' || !hasStepClaims) return invariants;
  const args = service.language.argumentsOf(request);
  const ensures = Object.values(service.requests.get(request.tag)?.ensures ?? {}).map((claim) =>
    claimHolds(claim, before, args, reply, state),
  );
  return [
    ...invariants,
    ...ensures,
    ...Object.values(isChanged ? (service.transitions ?? {}) : {}).map((claim) => claimHolds(claim, before, state)),
  ];
};

const symbolicStep = (
  model: Model,
  request: Step['request'],
  world: T.World,
  hasStepClaims: boolean,
): Observed & { readonly isChanged: boolean } => {
  const { service, ghosts, previous } = model;
  const context = { service, nowMs: ghosts.nowMs };
  const declared = request === 'migrate' ? undefined : (service.requests.get(request.tag) as RequestDefinition);
  const before = declared ? model.state : previous?.state;
  const args = declared && anyArguments(declared, Slot.of('args'));
  const { next, reply } = declared
    ? applyRequest(context, declared, before, args, anyCaller(declared, Slot.of('caller')))
    : applyMigration(context, before);
  const after = next === undefined ? undefined : stored(next);
  const state = after === undefined ? before : after;
  const invariants = Object.values(service.invariants).map((predicate) =>
    formulaOf(lift(predicate), [state], T.TRUE, true),
  );
  const others =
    request !== 'migrate' && hasStepClaims
      ? stepFormulas(service, { tag: request.tag, before, args, reply, after, condition: T.TRUE })
      : [];
  const verdictOf = ({ goal, refusals, demands }: Formula): boolean | undefined => {
    P.here.demands.push(...demands);
    return refusals.some(({ condition }) => evaluate(condition, world)) ? undefined : evaluate(goal, world) === true;
  };
  const verdicts = [...invariants, ...others.map(([, formula]) => formula)].map(verdictOf);
  return { state: realOf(state, world), reply: realOf(reply, world), verdicts, isChanged: after !== undefined };
};

const guessesMax = 6;
/** A sum of smaller numbers is exact in any generated state. */
const largeNumber = 2 ** 24;

/** Whether the step could be compared. Throws an `Undecided` if the encoding differs from the real code. */
const compareStep = (
  model: Model,
  before: unknown,
  { request, nowMs, readings, caller = null }: Step,
  hasStepClaims: boolean,
): boolean => {
  const { service } = model;
  let readingCount = 0;
  const run = (): Executed =>
    request === 'migrate'
      ? executeMigration(service, before, nowMs, true)
      : executeOnce(service, before, request, nowMs, caller);
  const real = withReadings(readings, run, () => readingCount++);
  const args = request === 'migrate' ? {} : service.language.argumentsOf(request);
  const inputs = { state: before, args, caller, nowMs, clock: readings.clock[0], random: readings.random[0] };
  const hasLargeNumber = scalarsIn([before, args], false).some((value) => Math.abs(Number(value)) > largeNumber);
  for (let guess = 0; guess < guessesMax; guess++) {
    const world = worldOf(inputs, guess);
    const [[path], demands] = P.demanding(() =>
      P.explore(() => symbolicStep(model, request, world, hasStepClaims), { world }),
    );
    const { value, stop } = path as P.Path<ReturnType<typeof symbolicStep>>;
    const mayFail = ({ kind, given, claim }: P.Demand): boolean =>
      (given.free | claim.free) === 0
        ? evaluate(T.and(given, T.not(claim)), world) === true
        : kind === 'valid' || hasLargeNumber;
    const verdicts = value && realVerdicts(model, before, request, real, value.isChanged, hasStepClaims);
    const isEqual =
      value &&
      agrees(value.state, real.state) &&
      agrees(value.reply, real.reply) &&
      value.verdicts.every((one, i) => (one ?? verdicts?.[i]) === verdicts?.[i]);
    if (isEqual || (stop instanceof P.Thrown && isFailure(real.reply))) return true;
    if (stop instanceof P.Refused || demands.some(mayFail) || readingCount > 1 || isResourceFailure(real.reply))
      return false;
    if (world.isOpen) continue;
    const step = request === 'migrate' ? request : service.language.lineOf(request);
    const modeled = value
      ? showValue([value.state, value.reply, value.verdicts])
      : `an end of the path (${(stop as P.Thrown).why})`;
    throw new Undecided(
      `the encoding differs from the real code, which is a bug of the prover. In the state ${showValue(before)}, "${step}" gives ${showValue([real.state, real.reply, verdicts ?? []])}, but its encoding gives ${modeled}`,
    );
  }
  return false;
};

const isResourceFailure = (reply: unknown): boolean => isFailure(reply) && reply.error.includes(' is larger than ');

/** Returns the number of steps on which the two agree. On the others, the encoding leaves the result open. */
export const compareWithCode = (
  model: Model,
  samples: readonly Sample[],
  count: number,
  random: Random,
  isLatest: boolean,
): number => {
  const { service, previous } = model;
  const samplesOf = (version: Model | undefined): readonly Sample[] =>
    samples.filter((sample) => sample.service === version?.service);
  const [own, earlier] = [samplesOf(model), samplesOf(previous)];
  const tags = [...service.requests.keys()];
  const callers = new Callers(service, count);
  let agreeing = 0;
  for (let i = 0; i < count && own.length > 0; i++) {
    const isMigration = earlier.length > 0 && random.chance(0.1);
    const sample = random.pick(isMigration ? earlier : own);
    const numbers = scalarsIn(sample.state, false).filter(
      (value) => typeof value === 'number' && random.chance(0.3),
    ) as number[];
    const before = asReloaded(i % 2 === 0 ? sample.state : mutated(sample.state, numbers, random));
    // The request that followed in its run is likely to succeed.
    const follower = own[own.indexOf(sample) + 1]?.steps.at(-1)?.request;
    const drawn = (): Request => withConstants(service, new VariedRequests(service, random).next(before), random);
    const followed =
      follower && follower !== 'migrate' && tags.includes(follower.tag) && random.chance(0.5) ? follower : drawn();
    const nowMs = sample.nowMs + random.pick([0, 1, random.int(0, 3000), random.int(0, 4_000_000)]);
    const caller = service.requests.get(followed.tag)?.isInternal ? null : callers.next(followed);
    const step: Step = {
      request: isMigration ? 'migrate' : followed,
      nowMs,
      caller,
      readings: anyReadings(random, nowMs),
    };
    if (compareStep(model, before, step, isLatest)) agreeing++;
  }
  return agreeing;
};
