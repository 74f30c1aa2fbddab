/** What the parts of the code generator share. */

import type { Analysis } from '../modules/facts.js';
import type { InstanceId, Local, Operator, Term } from '../modules/terms.js';
import type { Results } from '../runtime/results.js';
import type { Runtime } from '../runtime/runtime.js';
import type { Span } from '../syntax/source.js';
import type { Value } from '../values/value.js';
import type { Block, Code } from './code.js';

/** The values of the variables, by slot. */
export type State = readonly Value[];

/** A state in the generated code: the identifier of an array, in which an unassigned variable is `undefined`. */
export interface StateName {
  readonly name: string;
  /** Under ENABLED, the array holds the variables of the instance in which it is written, and of those around that. */
  readonly instance: InstanceId;
}

export interface Frame {
  readonly current: StateName;
  readonly next: StateName;
  /** An initial predicate assigns unprimed variables; an action assigns primed ones. */
  readonly isInitial: boolean;
}

/** A lazy local holds either a value or a function that computes it. */
export interface LocalBinding {
  readonly name: string;
  readonly isLazy: boolean;
}

/** Where the functions for an operator are written, and which ones exist. */
export interface Home {
  readonly block: Block;
  readonly place: Place;
  readonly functions: Map<string, string>;
  /** Whether the value can change while the LET is in scope, because it reads a variable that is being assigned. */
  readonly isVolatile: boolean;
  /** The identifier of the value, if it was computed in advance. */
  value: string | undefined;
}

/** What is in scope at a place in the generated code. */
export interface Place {
  readonly frame: Frame;
  readonly locals: ReadonlyMap<Local, LocalBinding>;
  readonly homes: ReadonlyMap<Operator, Home>;
  /** Whether the code runs only once, so that caching its parts would gain nothing. */
  readonly runsOnce: boolean;
}

/** The code that follows when an action has been satisfied. It returns true to stop the search, or falls through. */
export interface Continuation {
  readonly write: () => void;
  /** The identifier of a function that does the same, if there is one. */
  readonly name?: string;
}

/** The definition that gives a step its name, with the identifiers of its arguments. */
export interface StepName {
  readonly name: string;
  readonly span: Span;
  readonly args: readonly string[];
}

/** The generated code reports here which action it is trying. */
export interface ActionProbe {
  index: number;
  /** The disjunct, which may share its name with others, and a count that rises with each instance of a disjunct. */
  disjunct: string;
  instance: number;
  isTracing: boolean;
  args: readonly (Value | (() => Value))[];
}

/** What all programs of one spec share. */
export interface Shared {
  readonly analysis: Analysis;
  readonly runtime: Runtime;
  readonly variableCount: number;
  /** The number of variables, including those of instances. */
  readonly slotCount: number;
  /** The slot of the hidden variable that holds `TLCGet("level")`, if the spec needs it. */
  readonly levelSlot: number | undefined;
  /** Whether the spec reads files, so that its accesses to them are followed. */
  readonly readsFiles: boolean;
  /** Where costly expressions keep their results, if they do. */
  readonly results?: Results | undefined;
  readonly constants: Map<Term | Operator, Value>;
  readonly actions: Omit<StepName, 'args'>[];
  readonly probe: ActionProbe;
}

export interface Emitter extends Shared {
  readonly code: Code;
  /** The homes of operators that use no locals, and the code of cached constant terms. */
  readonly globals: Map<Operator, Home>;
  readonly cached: Map<Term | Operator, string>;
  /** Writes code that evaluates `term`, and returns an identifier or literal for the result. */
  value(term: Term, place: Place): string;
  /** Like `value`, for a term that must be TRUE or FALSE. */
  test(term: Term, place: Place): string;
  /** Writes code that runs `then` once for each way to satisfy `term` by assigning variables. */
  action(term: Term, place: Place, then: Continuation, step?: StepName): void;
}

const noState: StateName = { name: 'undefined', instance: undefined };

export const constantFrame: Frame = { current: noState, next: noState, isInitial: false };

export const topPlace = (frame: Frame, runsOnce = false): Place => ({
  frame,
  locals: new Map(),
  homes: new Map(),
  runsOnce,
});

export const withLocals = (place: Place, locals: readonly Local[], bindings: readonly LocalBinding[]): Place => ({
  ...place,
  locals: new Map([...place.locals, ...locals.map((local, i) => [local, bindings[i] as LocalBinding] as const)]),
  runsOnce: false,
});

/** The place in which `e'` evaluates `e`. */
export const primedPlace = (place: Place): Place => ({
  ...place,
  frame: { current: place.frame.next, next: noState, isInitial: false },
});

/** The lowest level at which a term may assign a variable. */
export const assigningLevel = ({ frame }: Place): number => (frame.isInitial ? 1 : 2);

/**
 * Writes code for a state without any assigned variable. It is longer than a complete state, which tells the two apart.
 */
export const newState = (emitter: Emitter, instance: InstanceId): StateName => {
  const length = 1 + (instance === undefined ? emitter.variableCount : emitter.slotCount);
  return { name: emitter.code.define(`[${'undefined, '.repeat(length)}]`), instance };
};

/** Writes code that puts the state `to` this many levels below the state `from`. */
export const writeLevel = ({ code, levelSlot }: Emitter, from: StateName, to: StateName, steps: number): void => {
  if (levelSlot !== undefined) code.line(`${to.name}[${levelSlot}] = (${from.name}?.[${levelSlot}] ?? 0) + ${steps};`);
};
