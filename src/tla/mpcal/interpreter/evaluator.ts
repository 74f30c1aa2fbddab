/** Evaluates expressions. Each is turned into a tree of closures once, and no code is generated. */
import type { Definition, Expr, Slot } from '../program/tree.js';
import type { SpecRuntime, Variables } from '../shared/layout.js';
import type { Data } from '../values/data.js';
import { operators } from '../values/operators.js';

/** The state that expressions read. */
export interface Context {
  readonly self: Data;
  readonly locals: Variables;
  readonly variables: Variables;
  readonly cell: Data;
}

/** The slots of one call, after the frame of the enclosing function and the context. */
export type Frame<C = Context> = [outer: Frame<C> | undefined, context: C, ...slots: unknown[]];

/** The result is `Data`, except for a `lambda` and for a slot that holds a function. */
export type Closure = (frame: Frame) => Data;

type Callable = (...args: unknown[]) => Data;

/** The positions of the slots of one function in its frame. */
export class FrameLayout {
  readonly #outer: FrameLayout | undefined;
  readonly #indices = new Map<Slot, number>();
  #size = 2;

  constructor(outer?: FrameLayout, parameters: readonly Slot[] = []) {
    this.#outer = outer;
    for (const slot of parameters) this.add(slot);
  }

  add(slot: Slot): number {
    this.#indices.set(slot, this.#size);
    return this.#size++;
  }

  /** How many frames out the slot is, and its index there. */
  find(slot: Slot, depth = 0): readonly [depth: number, index: number] {
    const index = this.#indices.get(slot);
    if (index !== undefined) return [depth, index];
    if (this.#outer === undefined) throw new Error(`the name ${slot.name} is not bound`);
    return this.#outer.find(slot, depth + 1);
  }

  create<C>(outer: Frame<C> | undefined, context: C): Frame<C> {
    const frame = new Array<unknown>(this.#size);
    frame[0] = outer;
    frame[1] = context;
    return frame as Frame<C>;
  }
}

/** For expressions that read no state. */
export const noContext: Context = { self: false, locals: {}, variables: {}, cell: false };

const slotClosure = (slot: Slot, layout: FrameLayout): Closure => {
  const [depth, index] = layout.find(slot);
  if (depth === 0) return (frame) => frame[index] as Data;
  return (frame) => {
    let outer = frame;
    for (let i = 0; i < depth; i++) outer = outer[0] as Frame;
    return outer[index] as Data;
  };
};

/** The values of several expressions. */
export const listClosure =
  (items: readonly Closure[]) =>
  (frame: Frame): Data[] => {
    const values: Data[] = [];
    for (let i = 0; i < items.length; i++) values.push((items[i] as Closure)(frame));
    return values;
  };

const callClosure = (run: Callable, args: readonly Closure[]): Closure => {
  const [a, b, c] = args as [Closure, Closure, Closure];
  if (args.length === 1) return (frame) => run(a(frame));
  if (args.length === 2) return (frame) => run(a(frame), b(frame));
  if (args.length === 3) return (frame) => run(a(frame), b(frame), c(frame));
  const list = listClosure(args);
  return (frame) => run(...list(frame));
};

const junction =
  (decisive: boolean, operands: readonly Closure[]): Closure =>
  (frame) => {
    for (let i = 0; i < operands.length; i++) if ((operands[i] as Closure)(frame) === decisive) return decisive;
    return !decisive;
  };

const recordClosure = (fields: readonly string[], values: readonly Closure[]): Closure => {
  // Copying a template is faster than adding the fields one at a time.
  const template: Record<string, Data> = Object.fromEntries(fields.map((field) => [field, false]));
  return (frame) => {
    const record = { ...template };
    for (let i = 0; i < fields.length; i++) record[fields[i] as string] = (values[i] as Closure)(frame);
    return record;
  };
};

interface CompiledDefinition {
  readonly layout: FrameLayout;
  body: Closure;
  value: Data | undefined;
}

export class Evaluator {
  readonly #runtime: SpecRuntime;
  readonly #definitions = new Map<Definition, CompiledDefinition>();

  constructor(runtime: SpecRuntime) {
    this.#runtime = runtime;
  }

  /** `expr` as a function of a context and the values of `slots`. It throws a `DataError` if there is no value. */
  function(expr: Expr, slots: readonly Slot[] = []): (context: Context, ...args: Data[]) => Data {
    const layout = new FrameLayout(undefined, slots);
    const body = this.closure(expr, layout);
    return (context, ...args) => {
      const frame = layout.create(undefined, context);
      for (let i = 0; i < slots.length; i++) frame[i + 2] = args[i];
      return body(frame);
    };
  }

  closure(expr: Expr, layout: FrameLayout): Closure {
    if (expr.kind === 'let') return this.#let(expr, layout);
    const args = 'args' in expr ? expr.args.map((arg) => this.closure(arg, layout)) : [];
    const [a, b, c] = args as [Closure, Closure, Closure];
    switch (expr.kind) {
      case 'literal': {
        const { value } = expr;
        return () => value;
      }
      case 'self':
        return (frame) => frame[1].self;
      case 'slot':
        return slotClosure(expr.slot, layout);
      case 'state': {
        const { kind, name } = expr.place;
        if (kind === 'cell') return (frame) => frame[1].cell;
        return kind === 'local'
          ? (frame) => frame[1].locals[name] as Data
          : (frame) => frame[1].variables[name] as Data;
      }
      case 'constant':
        return operators.lazy(() => this.#runtime.constant(expr.name));
      case 'operator':
        return callClosure(operators[expr.name] as Callable, args);
      case 'library': {
        const { choose, call } = this.#runtime.library;
        return callClosure((expr.name === 'CHOOSE' ? choose : call.bind(undefined, expr.name)) as Callable, args);
      }
      case 'definition':
        return this.#call(expr.definition, args);
      case 'invoke': {
        const [callee, list] = [slotClosure(expr.slot, layout), listClosure(args)];
        return (frame) => (callee(frame) as unknown as Callable)(...list(frame));
      }
      case 'and':
      case 'or':
        return junction(expr.kind === 'or', args);
      case 'not':
        return (frame) => a(frame) === false;
      case 'if':
        return (frame) => (a(frame) === true ? b(frame) : c(frame));
      case 'list':
        return listClosure(args);
      case 'record':
        return recordClosure(expr.fields, args);
      case 'lambda':
        return this.#lambda(expr, layout);
    }
  }

  #lambda({ slots, body }: Expr & { readonly kind: 'lambda' }, outer: FrameLayout): Closure {
    const layout = new FrameLayout(outer, slots);
    const run = this.closure(body, layout);
    return (frame) =>
      ((...args: unknown[]) => {
        const own = layout.create(frame, frame[1]);
        for (let i = 0; i < slots.length; i++) own[i + 2] = args[i];
        return run(own);
      }) as unknown as Data;
  }

  #let({ slots, args, body }: Expr & { readonly kind: 'let' }, layout: FrameLayout): Closure {
    const indices = slots.map((slot) => layout.add(slot));
    const values = args.map((arg) => this.closure(arg, layout));
    const run = this.closure(body, layout);
    return (frame) => {
      for (let i = 0; i < indices.length; i++) frame[indices[i] as number] = (values[i] as Closure)(frame);
      return run(frame);
    };
  }

  #call(definition: Definition, args: readonly Closure[]): Closure {
    const callee = this.#compiled(definition);
    const call: Closure = (frame) => {
      const own = callee.layout.create(undefined, frame[1]);
      for (let i = 0; i < args.length; i++) own[i + 2] = (args[i] as Closure)(frame);
      return callee.body(own);
    };
    if (!definition.isConstant) return call;
    return (frame) => {
      callee.value ??= call(frame);
      return callee.value;
    };
  }

  #compiled(definition: Definition): CompiledDefinition {
    let compiled = this.#definitions.get(definition);
    if (compiled === undefined) {
      // It is registered before its body, which may call it.
      compiled = { layout: new FrameLayout(undefined, definition.parameters), body: () => false, value: undefined };
      this.#definitions.set(definition, compiled);
      compiled.body = this.closure(definition.body, compiled.layout);
    }
    return compiled;
  }
}
