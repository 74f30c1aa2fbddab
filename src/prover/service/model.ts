/** All paths of a service's `init`, migration and requests, from an arbitrary state of the inferred type. */
import type { Definition, RequestDefinition } from '../../services/definition.js';
import { timeMsMax } from '../interpreter/built-ins.js';
import { lift } from '../interpreter/lift.js';
import { useLoopRule } from '../interpreter/loops.js';
import * as P from '../interpreter/paths.js';
import { isError } from '../interpreter/rows.js';
import type { Place } from '../interpreter/sources.js';
import * as V from '../interpreter/values.js';
import { type Solver, Undecided } from '../logic/solver.js';
import * as T from '../logic/terms.js';
import { anyOf, Slot } from '../state/slots.js';
import { stored } from '../state/stored.js';
import { Type } from '../state/types.js';
import { anyArguments, anyCaller } from './shapes.js';
import { type Loop, StateLoops, Turn } from './state-loops.js';
import { applyMigration, applyRequest, type Formula, type Outcome, stepFormulas } from './steps.js';

/** Values that lemmas may mention, although no state holds them. */
export interface Ghosts {
  /** The log's time of the latest request. */
  readonly earlierMs: T.Term;
  /** The log's time of this request. */
  readonly nowMs: T.Term;
  /** The number of earlier steps. */
  readonly steps: T.Term;
}

export const newGhosts = (): Ghosts => {
  const time = (): T.Term =>
    T.app(
      T.declare('Int', { range: T.rangeOf(0, timeMsMax), value: (world) => BigInt(world.input('nowMs') as number) }),
    );
  return { earlierMs: time(), nowMs: time(), steps: T.app(T.declare('Int', { range: { min: 0n, max: undefined } })) };
};

/** Code that runs as one step: `init`, the migration, a request, or an invariant. */
export interface Entry {
  readonly name: string;
  /** The state on which it runs: none, one of the previous version, or one of this version. */
  readonly from: 'nothing' | 'previous' | 'state';
  readonly loops: ReadonlyMap<string, Loop>;
  readonly request?: RequestDefinition;
  readonly args?: Slot;
  /** Set if the request reads its caller. */
  readonly caller?: V.Held;
}

/** A path that gives a state, for which the invariants must hold. */
export interface Move {
  readonly entry: Entry;
  readonly condition: T.Term;
  readonly next: V.Held;
  /** The number of steps after it. */
  readonly steps: T.Term;
  /** Whether it ends inside a loop. */
  readonly isTurn: boolean;
}

/** What must follow from the invariants: that `claim` holds whenever `given` does. */
export interface Check {
  readonly entry: Entry;
  /** That a construct is not reached, that a request does not fail, that a number is exact, or a claim about a step. */
  readonly kind: 'supported' | 'valid' | 'exact' | 'claim';
  readonly given: T.Term;
  readonly claim: T.Term;
  readonly why: string;
  readonly place: Place | undefined;
}

export interface Model {
  readonly service: Definition;
  readonly previous: Model | undefined;
  readonly ghosts: Ghosts;
  readonly type: Type;
  readonly state: V.Held;
  readonly entries: readonly Entry[];
  readonly moves: readonly Move[];
  readonly checks: readonly Check[];
  /** The requests that timers execute. */
  readonly scheduled: ReadonlySet<string>;
  /** Whether a request or the migration reads a clock or a random source. */
  readonly hasReadings: boolean;
}

/** The checks that `formula` is what JavaScript computes, under the condition `given`. */
export const checksOf = (entry: Entry, { refusals, demands }: Formula, given: T.Term): readonly Check[] => [
  ...refusals.map(({ refusal: { why, place }, condition }) => ({
    entry,
    kind: 'supported' as const,
    given: T.and(given, condition),
    claim: T.FALSE,
    why,
    place,
  })),
  ...demands.map((demand) => ({ entry, ...demand })),
];

interface Traced {
  readonly entry: Entry;
  readonly paths: readonly P.Path<Outcome & { readonly args?: V.Held; readonly steps: T.Term }>[];
  readonly demands: readonly P.Demand[];
}

type Frame = Pick<Model, 'service' | 'previous' | 'ghosts' | 'type' | 'state'> & { readonly scheduled: Set<string> };

/** The paths of one round. Each widens the type by the state that it gives. */
const traceAll = (frame: Frame, solver: Solver, hasRequests: boolean): readonly Traced[] => {
  const { service, previous, ghosts, type, state, scheduled } = frame;
  const context = { service, nowMs: ghosts.nowMs, scheduled };
  const trace = (entry: Entry, run: () => NonNullable<Traced['paths'][number]['value']>): Traced => {
    const body = (): ReturnType<typeof run> => {
      P.here.place = undefined;
      const outcome = run();
      if (outcome.next !== undefined) type.widen(outcome.next);
      return outcome;
    };
    const [paths, demands] = P.demanding(() => P.explore(body, { mayHold: solver.mayHold }));
    return { entry, paths, demands };
  };
  const traced = [
    trace({ name: 'init', from: 'nothing', loops: new Map() }, () => ({
      next: lift(service.init),
      reply: 'ok',
      steps: T.ZERO,
    })),
  ];
  if (previous !== undefined) {
    const steps = T.add(ghosts.steps, T.ONE);
    traced.push(
      trace({ name: 'migrate', from: 'previous', loops: new Map() }, () => ({
        ...applyMigration(context, previous.state),
        steps,
      })),
    );
  }
  for (const [name, request] of hasRequests ? service.requests : []) {
    const slot = Slot.of('args');
    const caller = anyCaller(request, Slot.of('caller'));
    let readsCaller = false;
    const watched = new V.Lazy(() => {
      readsCaller = true;
      return caller;
    });
    const loops = new StateLoops(type, state);
    const run = (): Outcome & { readonly args: V.Held; readonly steps: T.Term } => {
      const path = loops.startPath(ghosts.steps);
      useLoopRule(path.rule);
      // A claim gets equal arguments, but not the objects that the request got.
      const args = new V.Lazy(() => anyArguments(request, slot));
      return { ...applyRequest(context, request, state, V.force(args), watched), args, steps: path.nextSteps() };
    };
    const one = trace({ name, from: 'state', loops: loops.all, request, args: slot }, run);
    traced.push(readsCaller ? { ...one, entry: { ...one.entry, caller } } : one);
  }
  return traced;
};

const obligationsOf = (
  { service, state }: Frame,
  { entry, paths, demands }: Traced,
  hasStepClaims: boolean,
): Pick<Model, 'moves' | 'checks'> => {
  const moves: Move[] = [];
  const checks: Check[] = demands.map((demand) => ({ entry, ...demand }));
  for (const path of paths) {
    const { value, stop } = path;
    const condition = P.conditionOf(path);
    if (stop instanceof Turn)
      moves.push({ entry, condition, next: stored(stop.state), steps: stop.steps, isTurn: true });
    if (isError(stop))
      checks.push({
        entry,
        kind: stop instanceof P.Refused ? 'supported' : 'valid',
        given: condition,
        claim: T.FALSE,
        why: stop.why,
        place: stop.place,
      });
    if (value === undefined) continue;
    const after = value.next === undefined ? undefined : stored(value.next);
    if (after !== undefined) moves.push({ entry, condition, next: after, steps: value.steps, isTurn: false });
    if (entry.request === undefined || !hasStepClaims) continue;
    for (const [why, formula] of stepFormulas(service, {
      tag: entry.name,
      before: state,
      args: value.args,
      reply: value.reply,
      after,
      condition,
    }))
      checks.push(
        { entry, kind: 'claim', given: condition, claim: formula.goal, why, place: undefined },
        ...checksOf(entry, formula, condition),
      );
  }
  return { moves, checks };
};

const roundsMax = 40;

/** Only the latest version is judged, so the claims about the steps of an earlier one are left out. */
export const modelOf = (service: Definition, ghosts: Ghosts, solver: Solver, isLatest = true): Model => {
  const previous = service.previous && modelOf(service.previous, ghosts, solver, false);
  const type = new Type();
  for (let round = 0; round < roundsMax; round++) {
    const { size } = type;
    type.startRound();
    const frame = {
      service,
      previous,
      ghosts,
      type,
      state: stored(anyOf(type, Slot.of('state'))),
      scheduled: new Set<string>(),
    };
    P.here.readings = [];
    const traced = traceAll(frame, solver, round > 0);
    if (round === 0 || type.size > size) continue;
    const parts = traced.map((one) => obligationsOf(frame, one, isLatest));
    const entries = traced.map(({ entry }) => entry);
    return {
      ...frame,
      entries,
      moves: parts.flatMap(({ moves }) => moves),
      checks: parts.flatMap(({ checks }) => checks),
      hasReadings: P.here.readings.length > 0,
    };
  }
  throw new Undecided('the type of the state grows without an end');
};
