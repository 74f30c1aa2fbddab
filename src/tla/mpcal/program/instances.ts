/** Lowers an instance of an archetype with the procedures that it calls, and the mapping macros that the judge runs. */
import type { Binding, Code, InstructionOf, Mapping, Process, Variable } from '../../pluscal/program/program.js';
import { type Span, TlaError } from '../../syntax/source.js';
import type { Use } from '../shared/resource.js';
import { tuple } from './expressions.js';
import { type BlockRules, bound, lowerBlock, type Names, type Target } from './statements.js';
import {
  type Block,
  type Expr,
  form,
  type Instance,
  literal,
  type Macro,
  op,
  type Place,
  type Statement,
  slotOf,
  stateAt,
} from './tree.js';

/** The resources whose cells the node keeps itself, with their macros compiled into the labels. */
export const variableResources: readonly string[] = ['variable', 'copy'];

/** What an instance is lowered with. */
export interface InstanceParts {
  readonly process: Process;
  readonly archetype: string;
  /** Its `ref` parameters. */
  readonly uses: ReadonlyMap<Binding, Use>;
  /** The module's names, for code that runs in labels. */
  readonly names: Names;
  /** The module's names, with each global variable standing for its initial value. */
  readonly initialNames: Names;
}

const self: Expr = { kind: 'self' };

const localPlace = (name: string): Place => ({ kind: 'local', name });

const stack = localPlace('stack');

const variablesOf = ({ parameters, locals }: Code): Variable[] => [...parameters, ...locals];

const reachableFrom = (code: Code): Code[] => {
  const codes = new Set([code]);
  for (const { callees } of codes) for (const callee of callees) codes.add(callee);
  return [...codes];
};

/** The initial value of a variable. Of several possible ones, a node takes the first. */
export const initialValueOf = ({ initial }: Variable, names: Names): Expr => {
  if (initial === undefined) return op('modelValue', literal('defaultInitValue'));
  const value = names.value(initial.value);
  if (!initial.isChoice) return value;
  return {
    kind: 'library',
    name: 'CHOOSE',
    args: [value, { kind: 'lambda', slots: [{ name: '_' }], body: literal(true) }],
  };
};

const noYield = (_: Expr, span: Span): never => {
  throw new TlaError(span, 'found "yield" outside a mapping macro');
};

class InstanceLowering {
  readonly #parts: InstanceParts;
  readonly #codes: readonly Code[];
  readonly #locals: ReadonlySet<Variable>;

  constructor(parts: InstanceParts) {
    this.#parts = parts;
    this.#codes = reachableFrom(parts.process.code);
    this.#locals = new Set(this.#codes.flatMap(variablesOf));
  }

  instance(): Instance {
    const { process, archetype, initialNames } = this.#parts;
    const { name } = process.code;
    const { isChoice, value } = process.ids as NonNullable<Process['ids']>;
    const ids = isChoice ? initialNames.value(value) : op('setOf', form('list', initialNames.value(value)));
    const locals = [...this.#locals].map((variable) => ({
      name: variable.name.text,
      initial: this.#initial(variable),
    }));
    if (this.#codes.length > 1) locals.push({ name: stack.name, initial: form('list') });
    return {
      name: name.text,
      archetype,
      span: name.span,
      ids,
      locals,
      labels: this.#codes.flatMap((code) => this.#labels(code)),
    };
  }

  /** An argument sees the initial values of the globals. A local also sees the parameters and the earlier locals. */
  #initial(variable: Variable): Expr {
    const visible = [...variable.scope].map(([name, binding]): [string, Target] => [
      name,
      this.#locals.has(binding.variable)
        ? { kind: 'place', place: localPlace(binding.variable.name.text), path: [] }
        : this.#parts.initialNames.targetOf(binding.variable.name.text, variable.name.span),
    ]);
    return initialValueOf(variable, this.#parts.initialNames.with(visible).withValue('self', self));
  }

  /** Instances that pass the same variable and macro to a procedure share its copy, and with it one's bindings. */
  #useOf(binding: Binding): Use | undefined {
    const { uses } = this.#parts;
    const isAlike = ([{ variable, mapping }]: readonly [Binding, Use]): boolean =>
      variable === binding.variable && mapping?.name.text === binding.mapping?.name.text;
    return uses.get(binding) ?? [...uses].find(isAlike)?.[1];
  }

  #targetOf(name: string, binding: Binding): Target {
    const { variable, mapping } = binding;
    const use = this.#useOf(binding);
    if (use !== undefined && !variableResources.includes(use.resource)) return { kind: 'resource', use };
    const isLocal = this.#locals.has(variable);
    if (use === undefined && !isLocal)
      return {
        kind: 'refused',
        sentence: `a node cannot reach the global variable ${name}; pass it as a ref parameter`,
      };
    const place: Place = { kind: isLocal ? 'local' : 'variable', name: variable.name.text };
    return { kind: 'place', place, path: [], ...(mapping && { mapping }) };
  }

  #namesIn({ scope }: Code): Names {
    const targets = [...scope].map(([name, binding]) => [name, this.#targetOf(name, binding)] as const);
    return this.#parts.names.with(targets).withValue('self', self);
  }

  #labels(code: Code): Instance['labels'] {
    const names = this.#namesIn(code);
    const rules: BlockRules = {
      macroNames: this.#parts.names.withValue('self', self),
      yielded: noYield,
      control: (instruction, at) => this.#control(code, instruction, at),
    };
    return code.steps.map(({ label, location, instructions }) => ({
      location,
      span: label.name.span,
      body: lowerBlock(instructions, names, rules),
    }));
  }

  /** A frame of the stack is a tuple: the label to return to, then the previous values of the callee's variables. */
  #control(code: Code, instruction: InstructionOf<'call' | 'return'>, names: Names): Block {
    const { span } = instruction;
    const out: Statement[] = [];
    const store = (place: Place, value: Expr): number => out.push({ kind: 'store', place, path: [], value, span });
    const placeOf = ({ name }: Variable): Place => localPlace(name.text);
    const pop = (restored: readonly Variable[]): Expr => {
      const frame = bound('frame', op('head', stateAt(stack)), span, out);
      for (const variable of restored)
        store(placeOf(variable), op('apply', frame, literal(variablesOf(code).indexOf(variable) + 2)));
      store(stack, op('tail', stateAt(stack)));
      return op('head', frame);
    };
    if (instruction.kind === 'return') {
      const value = pop(variablesOf(code));
      return [...out, { kind: 'goto', value, span }];
    }
    const { callee, returnTo } = instruction;
    const args = instruction.args.map((arg) => bound('argument', names.value(arg), span, out));
    if (returnTo !== undefined || callee !== code) {
      const location = returnTo === undefined ? pop(code.locals) : literal(returnTo);
      const frame = tuple([location, ...variablesOf(callee).map((variable) => stateAt(placeOf(variable)))]);
      store(stack, op('concat', form('list', frame), stateAt(stack)));
    }
    for (const [i, parameter] of callee.parameters.entries()) store(placeOf(parameter), args[i] as Expr);
    for (const local of callee.locals) store(placeOf(local), initialValueOf(local, this.#namesIn(callee)));
    return [...out, { kind: 'goto', value: literal(callee.steps[0]?.location as string), span }];
  }
}

/** Throws a `TlaError` for what a node cannot run. */
export const lowerInstance = (parts: InstanceParts): Instance => new InstanceLowering(parts).instance();

/** A macro for the judge. The other global variables belong to the model, so in `initialNames` they never change. */
export const lowerMacro = ({ name, read, write }: Mapping, initialNames: Names): Macro => {
  const place: Place = { kind: 'cell', name: '$variable' };
  const value = { name: '$value' };
  const names = initialNames.with([['$variable', { kind: 'place', place, path: [] }]]).withValue('self', self);
  const rules = { macroNames: names, testsMembership: true, control: () => [] };
  return {
    name: name.text,
    span: name.span,
    read: lowerBlock(read, names, { ...rules, yielded: (yielded, span) => ({ kind: 'yield', value: yielded, span }) }),
    write: lowerBlock(write, names.withValue('$value', slotOf(value)), {
      ...rules,
      yielded: (yielded, span) => ({ kind: 'store', place, path: [], value: yielded, span }),
    }),
    value,
  };
};
