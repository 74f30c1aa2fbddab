/**
 * Loops that build the next state, or some of its fields. Each turn is treated as a request: the invariants must hold
 * for the state with the loop's variables in their fields, before the first turn and after each.
 */
import type { LoopHead, LoopRule } from '../interpreter/loops.js';
import * as P from '../interpreter/paths.js';
import * as V from '../interpreter/values.js';
import * as T from '../logic/terms.js';
import { anyOf, Slot } from '../state/slots.js';
import { pathOfField, stored } from '../state/stored.js';
import { signatureOf, type Type } from '../state/types.js';

/** The start of an arbitrary turn. If it `isReached`, the invariants hold for `state`. */
export interface Loop {
  readonly isReached: T.Term;
  readonly state: V.Held;
  /** The number of steps so far, among them the turns. */
  readonly steps: T.Term;
  readonly values: LoopHead['values'];
}

/** Ends a path at the start of a turn. */
export class Turn extends P.Stop {
  constructor(
    readonly state: V.Held,
    readonly steps: T.Term,
  ) {
    super();
  }
}

const whole = Symbol('the whole state');

/** Where a variable belongs in the state. A wrong guess can only lose a proof. */
type Home = string | typeof whole | undefined;

/** The loops of one request. */
export class StateLoops {
  readonly all: Map<string, Loop> = new Map();
  readonly #type: Type;
  readonly #state: V.Held;

  constructor(type: Type, state: V.Held) {
    this.#type = type;
    this.#state = state;
  }

  /** The rule for one path, and the number of steps at its end. */
  startPath(start: T.Term): { readonly rule: LoopRule; readonly nextSteps: () => T.Term } {
    let steps = start;
    const nextSteps = (): T.Term => T.add(steps, T.ONE);
    const rule: LoopRule = (initial) => {
      const homes = this.#homesOf(initial);
      if (!homes.some((home, i) => home !== undefined && V.isContainer(initial[i]))) return undefined;
      const name = `${++P.here.serial} ${JSON.stringify(homes.map((home) => (home === whole ? 0 : home)))}`;
      const loop = this.all.getOrInsertComputed(name, () => this.#newLoop(homes));
      const close = (values: readonly V.Value[]): never => {
        const state = this.#stateWith(homes, values);
        // No stored form comes between two turns, so -0 would reach the next one.
        this.#type.widen(state, (value) => P.demand('exact', V.isNotMinusZero(value), 'a number may be -0'));
        throw new Turn(state, nextSteps());
      };
      if (!P.branch(loop.isReached)) close(initial);
      ({ steps } = loop);
      return { values: loop.values, close };
    };
    return { rule, nextSteps };
  }

  /** The types of the state's fields, if it is always an object with the same ones. */
  get #fields(): ReadonlyMap<string, Type> {
    const [only, ...others] = this.#type.alternatives;
    return only?.is === 'object' && others.length === 0 ? only.fields : new Map();
  }

  #homeOf(value: V.Value): Home {
    const fields = [...this.#fields];
    if (value instanceof V.Obj && signatureOf(value.fields.keys()) === signatureOf(this.#fields.keys())) return whole;
    const path = value instanceof V.Dict ? value.home : V.isContainer(value) ? value.identity?.path : undefined;
    if (path === '') return whole;
    const holds = (name: string, [only, ...others]: Type['alternatives']): boolean => {
      if (path !== undefined) return path === pathOfField(name);
      if (only?.is === 'list')
        return V.isArray(value) && value.parts.some((part) => V.isRows(part) && part.type === only.item);
      const field =
        (only?.is === 'number' || only?.is === 'bigint') && others.length === 0
          ? V.force((V.force(this.#state) as V.Obj).fields.get(name))
          : undefined;
      return field instanceof V.Sym && value instanceof V.Sym && field.unchecked === value.unchecked;
    };
    return fields.find(([name, type]) => holds(name, type.alternatives))?.[0];
  }

  /** No two variables get the same part of the state. */
  #homesOf(values: readonly V.Value[]): readonly Home[] {
    const homes = values.map((value) => this.#homeOf(value));
    return homes.map((home, i) => (homes.indexOf(homes.includes(whole) ? whole : home) === i ? home : undefined));
  }

  #stateWith(homes: readonly Home[], values: readonly V.Held[]): V.Held {
    if (homes.includes(whole)) return values[homes.indexOf(whole)];
    const own = homes.flatMap((home, i) => (typeof home === 'string' ? [[home, values[i]] as const] : []));
    return new V.Lazy(() => V.fixed(new V.Obj([...(V.force(this.#state) as V.Obj).fields, ...own])));
  }

  #newLoop(homes: readonly Home[]): Loop {
    const values = homes.map((home) => {
      const type = home === whole ? this.#type : home === undefined ? undefined : this.#fields.get(home);
      return type && anyOf(type, Slot.of('loop'));
    });
    return {
      isReached: T.app(T.declare('Bool')),
      state: stored(this.#stateWith(homes, values)),
      steps: T.app(T.declare('Int', { range: { min: 0n, max: undefined } })),
      values,
    };
  }
}
