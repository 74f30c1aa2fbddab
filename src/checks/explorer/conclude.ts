/** Builds the result of a search from its state table: traces, vacuity, liveness and coverage. */

import { outdatedCheckpoint } from './checkpoint.js';
import { dumpGraph } from './dot.js';
import type {
  Exploration,
  ExploreOptions,
  FoundViolation,
  OpenProperty,
  ShownStep,
  StopReason,
} from './exploration.js';
import { isOutOfMemory, ModelFault } from './fault.js';
import { collisionProbability } from './fingerprint.js';
import { type FoundAt, Judge } from './judge.js';
import type { Escape, LabelledStep, Starvation } from './lasso.js';
import { judgeLeadsTo } from './liveness.js';
import type { ActionValue, StateModel } from './model.js';
import { scopeOf, withoutLiveness, withoutStates } from './scope.js';
import { shownAction, shownState } from './shown.js';
import { inSlices, rest } from './slices.js';
import { type StateGraph, stateGraph } from './state-graph.js';
import { noParent, type StateTable } from './state-table.js';
import { AtomFault, type BehaviorGraph, behaviorGraph } from './temporal/behavior-graph.js';
import type { Behavior } from './temporal/counterexample.js';
import { Verdicts } from './temporal/verdicts.js';
import type { Totals } from './totals.js';
import { Retrace, type TraceStep } from './trace.js';
import type { Watch } from './watch.js';
import { type WayOut, wayOut } from './way-out.js';

/** The outcome of a sequential or parallel search. */
export interface Explored<S, A extends ActionValue> {
  readonly model: StateModel<S, A>;
  readonly options: ExploreOptions;
  /** Whether the search continued from the states of a checkpoint. */
  readonly isResumed: boolean;
  readonly diskFailure: string | undefined;
  readonly watch: Watch;
  readonly table: StateTable;
  readonly totals: Totals;
  readonly symmetry: boolean;
  readonly exact: boolean;
  readonly depth: number;
  readonly seconds: () => number;
  readonly stopped: StopReason | undefined;
  /** Returns the reason to stop, if any. The limits also apply to the liveness pass. */
  readonly stop: () => StopReason | undefined;
  readonly found: readonly FoundAt[];
  /** An error in the model itself, and the state in which it occurred. */
  readonly fault: { readonly error: ModelFault; readonly at: number } | undefined;
}

/** The maximum length of a printed state in a trace. */
const stateMax = 2_000;

class Conclusion<S, A extends ActionValue> {
  readonly found: FoundViolation<S, A>[] = [];
  readonly open: OpenProperty<S, A>[] = [];
  readonly witnesses: Record<string, readonly ShownStep<S, A>[]> = {};
  readonly warnings: string[] = [];
  /** The temporal properties that met no behavior, because every fair one leaves the bounds. */
  readonly cutOff: string[] = [];
  /** The liveness properties that hold, in a model whose bounds have cut off some states. */
  readonly withinBounds: string[] = [];
  /** Why the work after the search, such as the liveness pass, ended early. */
  stopped: StopReason | undefined;
  fault: Exploration<S, A>['fault'];
  readonly #explored: Explored<S, A>;
  readonly #retrace: Retrace<S, A>;

  constructor(explored: Explored<S, A>) {
    this.#explored = explored;
    this.#retrace = new Retrace(explored.model, explored.table, explored.symmetry);
  }

  async run(): Promise<void> {
    const { found, fault, stopped, totals, options, isResumed, watch } = this.#explored;
    if (options.resume !== undefined && !isResumed) this.warnings.push(outdatedCheckpoint);
    await this.#guarded(async () => {
      if (fault !== undefined) {
        this.#report(fault.error, fault.at);
        return;
      }
      for (const at of found) this.#violation(at);
      for (const [name, id] of totals.witnesses) this.witnesses[name] = this.#shown(this.#retrace.to(id));
      if (stopped === undefined) await this.#judgeAll();
      if ((stopped ?? this.stopped) === undefined) await this.#judgeTemporal();
      if (options.dot === undefined) return;
      // A graph is most useful with --max-states, so only an interrupt ends this pass.
      await inSlices(watch, dumpGraph(this.#explored, stopped === undefined, options.dot), () => {
        if (options.signal?.aborted === true) this.stopped = 'interrupted';
        return this.stopped === 'interrupted';
      });
    });
  }

  /** Runs `conclude`, and records running out of memory or a `ModelFault`, even if a violation was already found. */
  async #guarded(conclude: () => Promise<void>): Promise<void> {
    try {
      await conclude();
    } catch (error) {
      if (isOutOfMemory(error)) {
        this.stopped = 'memory';
        return;
      }
      if (!(error instanceof ModelFault)) throw error;
      this.#report(error, error instanceof AtomFault ? error.id : -1);
    }
  }

  #report(error: ModelFault, at: number): void {
    this.fault = { kind: error.kind, sentence: error.message, trace: [] };
    if (at >= 0 && error.kind !== 'not-deterministic') {
      this.fault = { ...this.fault, trace: this.#shown(this.#retrace.to(at)) };
    }
  }

  #violation({ id, inStep, property, violation }: FoundAt): void {
    // Several properties may report the same rule.
    if (this.found.some(({ code, rule }) => code === violation.code && rule === violation.rule)) return;
    const path = id === noParent ? [] : [...this.#retrace.to(id)];
    if (inStep) path.push(this.#broken(id, path.at(-1), property));
    this.found.push({ ...violation, trace: this.#shown(path), loopFrom: undefined });
  }

  /**
   * Finds the violating step after `last` again, or the violating initial state. With symmetry, the trace may end in a
   * permutation of the original state.
   */
  #broken(id: number, last: TraceStep<S, A> | undefined, name: string): TraceStep<S, A> {
    const judge = new Judge(this.#explored.model, this.#explored.symmetry);
    const isViolating = (state: S): boolean => {
      judge.merged(id, state);
      return judge.found.some(({ property }) => property === name);
    };
    if (last === undefined) return this.#retrace.initial(isViolating);
    return this.#retrace.first(last.state, (action, next) => {
      judge.step(id, last.state, action, next);
      return isViolating(next);
    });
  }

  readonly #mustStop = (): boolean => {
    this.stopped ??= this.#explored.stop();
    return this.stopped !== undefined;
  };

  async #judgeTemporal(): Promise<void> {
    const { model, table, totals, watch } = this.#explored;
    const { temporal } = model;
    if (temporal === undefined || temporal.properties.length === 0) return;
    const graph = await inSlices(watch, behaviorGraph(model, temporal, table), this.#mustStop);
    if (graph === undefined) return;
    const verdicts = new Verdicts(graph, temporal, table, async (work) => {
      await rest();
      return this.#mustStop() ? undefined : inSlices(watch, work, this.#mustStop);
    });
    for (const { name, formula } of temporal.properties) {
      const behavior = await verdicts.counterexample(formula);
      if (behavior !== undefined) this.#refuted(name, graph, behavior);
      const warning = behavior === undefined ? await verdicts.vacuity(name, formula, totals.cut > 0) : undefined;
      if (this.stopped !== undefined) return;
      if (verdicts.hasNoBehavior && totals.cut > 0) this.cutOff.push(name);
      else if (behavior === undefined && totals.cut > 0) this.withinBounds.push(name);
      if (warning !== undefined) this.warnings.push(warning);
      else if (behavior === undefined && totals.cut > 0)
        this.warnings.push(`the property ${name} was not checked on the behaviors that leave the bounds`);
    }
  }

  #refuted(rule: string, { letters, letterOf }: BehaviorGraph<S>, { first, steps, loopFrom }: Behavior): void {
    const path = [...this.#retrace.along([first])];
    for (const [i, { id, label }] of steps.entries()) {
      const source = steps[i - 1]?.id ?? first;
      const { state } = path[i] as TraceStep<S, A>;
      path.push(this.#retrace.step(state, id, (_, from, next) => letterOf(source, from, next) === letters[label]));
    }
    this.found.push({ code: 'TEMPORAL_PROPERTY', rule, evidence: {}, trace: this.#shown(path), loopFrom });
  }

  async #judgeAll(): Promise<void> {
    const { model, table, totals, watch } = this.#explored;
    const stopped = this.#mustStop;
    const where = totals.cut === 0 ? 'no reachable state' : 'no state within the bounds';
    for (const [name, count] of totals.reached)
      if (count === 0) this.#vacuous('NEVER_REACHED', name, `${where} has this property`);
    const leadsTo = model.properties.filter((p) => p.kind === 'leadsTo');
    if (leadsTo.length === 0) return;
    const graph = await inSlices(watch, stateGraph(model, table), stopped);
    if (graph === undefined) return;
    for (const [i, { name }] of leadsTo.entries()) {
      await rest();
      if (stopped()) return;
      const verdict = judgeLeadsTo(graph, table, graph.marks[i] as Uint8Array);
      if (verdict.tag === 'vacuous') this.#vacuous('PREMISE_NEVER_REACHED', name, `${where} satisfies its premise`);
      if (verdict.tag === 'refuted') this.#starved(name, graph, graph.marks[i] as Uint8Array, verdict.starvation);
      if (verdict.tag === 'open') this.#leftOpen(name, graph, verdict.escape);
      if (verdict.tag === 'holds' && totals.cut > 0) this.withinBounds.push(name);
    }
  }

  #vacuous(code: 'NEVER_REACHED' | 'PREMISE_NEVER_REACHED', rule: string, why: string): void {
    this.found.push({ code, rule, evidence: { why }, trace: [], loopFrom: undefined });
  }

  #starved(rule: string, graph: StateGraph<A>, marks: Uint8Array, starvation: Starvation): void {
    const { prefix, cycle } = starvation;
    const path = [...this.#retrace.along(prefix)];
    const loopFrom = path.length - 1;
    for (const step of cycle) path.push(this.#labelled(path, graph, step));
    const why =
      cycle.length === 0
        ? 'in the last state no fair action is enabled'
        : `from state ${loopFrom} on, the last ${cycle.length} steps repeat forever`;
    const evidence = { why, ...this.#missed(path, loopFrom, graph, wayOut(graph, marks, starvation)) };
    this.found.push({ code: 'LEADS_TO', rule, evidence, trace: this.#shown(path), loopFrom });
  }

  /** Describes a step that would lead towards the goal, and why fairness does not force it. */
  #missed(path: readonly TraceStep<S, A>[], loopFrom: number, graph: StateGraph<A>, way: WayOut | undefined) {
    if (way === undefined) return {};
    const { from, id, label, owed } = way;
    const { state } = path[loopFrom + from] as TraceStep<S, A>;
    const { action } = this.#retrace.step(state, id, (taken) => graph.labelOf(taken) === label);
    const reason =
      owed === 'unfair'
        ? 'no fairness condition requires it'
        : owed === 'taken'
          ? 'it is taken elsewhere in the cycle'
          : `it is disabled in state ${loopFrom + owed.off}`;
    return {
      missed: `${shownAction(this.#explored.model, action as A)} would lead towards the goal in state ${loopFrom + from}, but ${reason}`,
    };
  }

  #leftOpen(rule: string, graph: StateGraph<A>, { prefix, beyond }: Escape): void {
    const path = this.#retrace.along(prefix);
    this.open.push({ rule, trace: this.#shown([...path, this.#labelled(path, graph, beyond)]) });
  }

  /** The step that goes on from the last state of `path`. */
  #labelled(
    path: readonly TraceStep<S, A>[],
    { labelOf }: StateGraph<A>,
    { id, label }: LabelledStep,
  ): TraceStep<S, A> {
    return this.#retrace.step((path.at(-1) as TraceStep<S, A>).state, id, (action) => labelOf(action) === label);
  }

  #shown(path: readonly TraceStep<S, A>[]): readonly ShownStep<S, A>[] {
    const { model } = this.#explored;
    return path.map(({ action, state }) => ({
      action: action === undefined ? undefined : shownAction(model, action),
      state: shownState(model, state, stateMax),
      taken: action,
      value: state,
    }));
  }
}

/** Builds the result. Liveness properties and the DOT graph need further passes over all states. */
export const conclude = async <S, A extends ActionValue>(explored: Explored<S, A>): Promise<Exploration<S, A>> => {
  const { model, totals, depth, exact, stopped, diskFailure } = explored;
  const conclusion = new Conclusion(explored);
  await conclusion.run();
  const { open, fault, witnesses, warnings } = conclusion;
  const actions = coverageOf(totals);
  const taken = actions.flatMap(({ action, generated }) => (generated > 0 ? [action] : []));
  const cutOff = `every fair behavior leaves the bounds, so none was checked against ${conclusion.cutOff.join(', ')}; bound the model by guards, or pass --safety-only`;
  const whole = scopeOf(model, taken, [...totals.classes.keys()], conclusion.found);
  const scope = {
    ...(conclusion.cutOff.length > 0 && { cutOff: conclusion.cutOff, inconclusive: cutOff }),
    ...(conclusion.withinBounds.length > 0 && { withinBounds: conclusion.withinBounds }),
    ...(whole.found.length === 0 && stopped === undefined && withoutStates(totals)),
    ...whole,
    checked: (whole.checked ?? []).filter((name) => !conclusion.cutOff.includes(name)),
  };
  const ended = fault !== undefined ? 'fault' : (stopped ?? conclusion.stopped);
  return {
    model: model.name,
    generated: totals.generated,
    distinct: totals.distinct,
    depth,
    complete: ended === undefined && open.length === 0 && scope.inconclusive === undefined,
    stopped: ended,
    ...(diskFailure !== undefined && { diskFailure }),
    ...(warnings.length > 0 && { warnings }),
    cut: totals.cut,
    ends: totals.ends,
    seconds: explored.seconds(),
    collisionProbability: collisionProbability(totals.distinct + totals.cut, exact),
    actions,
    classes: Object.fromEntries(totals.classes),
    reached: Object.fromEntries(totals.reached),
    witnesses,
    ...scope,
    ...(ended !== undefined && withoutLiveness(model, scope)),
    open,
    fault,
  };
};

const coverageOf = ({ actions }: Totals): Exploration['actions'] =>
  [...actions].map(([action, count]) => ({ action, ...count })).sort((a, b) => (a.action < b.action ? -1 : 1));
