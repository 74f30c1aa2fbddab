/** Translates one step into a TLA+ action, in which `self` is free. */
import type { Expression } from '../../syntax/tree.js';
import type {
  Binding,
  Code,
  EnvironmentAction,
  Instruction,
  InstructionOf,
  Mapping,
  Scope,
  Step,
  Variable,
} from '../program/program.js';
import { usesIn } from '../syntax/rewrite.js';
import { Nodes } from './nodes.js';
import { Path, yielded } from './path.js';
import { type Cell, type StateLayout, variablesOf } from './state.js';

/** Where instructions run: in the body of a process or procedure, or in a mapping macro for one cell. */
interface Frame {
  readonly scope: Scope;
  readonly mapped?: { readonly cell: Cell; readonly isRead: boolean };
}

const whole = (variable: Variable): Cell => ({ variable, path: [] });

const textOf = ({ span: { source, start, end } }: Expression): string =>
  source.text.slice(start, end).replace(/\s+/g, ' ');

class ActionWriter {
  readonly #layout: StateLayout;
  /** The code whose step is translated. An action of the environment has none, and neither calls nor returns. */
  readonly #code: Code | undefined;
  /** The paths that have reached the end of the step. */
  readonly #ends: Path[] = [];

  constructor(layout: StateLayout, code: Code | undefined) {
    this.#layout = layout;
    this.#code = code;
  }

  action({ label, location, instructions }: Step, scope: Scope): Expression {
    const layout = this.#layout;
    const nodes = new Nodes(label.name.span);
    const conjuncts =
      layout.pc === undefined ? [] : [nodes.apply('=', layout.read(nodes, whole(layout.pc)), nodes.string(location))];
    this.#run(instructions, new Path(conjuncts), { scope });
    return this.#closed(nodes, conjuncts);
  }

  environmentAction({ name, scope, instructions }: EnvironmentAction): Expression {
    const conjuncts: Expression[] = [];
    this.#ends.push(this.#run(instructions, new Path(conjuncts), { scope }) as Path);
    return this.#closed(new Nodes(name.span), conjuncts);
  }

  /** Gives every variable its next value. */
  #closed(nodes: Nodes, conjuncts: readonly Expression[]): Expression {
    const names = this.#layout.variables.map(({ name }) => name.text);
    const changed = names.filter((name) => this.#ends.some(({ values }) => values.has(name)));
    for (const end of this.#ends) this.#prime(nodes, changed, end);
    const others = names.filter((name) => !changed.includes(name)).map((name) => nodes.apply(name));
    return nodes.and([...conjuncts, nodes.apply('UNCHANGED', nodes.list('tuple', others))]);
  }

  #prime(nodes: Nodes, variables: readonly string[], path: Path): void {
    for (const name of variables)
      path.require(nodes.apply('=', nodes.apply("'", nodes.apply(name)), path.valueOf(name, nodes)));
  }

  /** Returns the path after the instructions, or `undefined` if they end the step. */
  #run(instructions: readonly Instruction[], start: Path, frame: Frame): Path | undefined {
    return instructions.reduce(
      (path: Path | undefined, instruction) => path && this.#instruction(instruction, path, frame),
      start,
    );
  }

  #resolve(expression: Expression, path: Path, { scope, mapped }: Frame): Expression {
    // In `Op'`, an operator of the `define` block sees what the step has assigned so far.
    if (usesIn(expression).some(({ name }) => name === "'"))
      this.#prime(
        new Nodes(expression.span),
        [...path.values.keys()].filter((key) => key !== yielded),
        path,
      );
    return this.#layout.resolve(expression, scope, path, mapped?.cell);
  }

  #instruction(instruction: Instruction, path: Path, frame: Frame): Path | undefined {
    const { span } = instruction;
    const nodes = new Nodes(span);
    const resolve = (expression: Expression): Expression => this.#resolve(expression, path, frame);
    const runner = (block: readonly Instruction[]) => (branch: Path) => this.#run(block, branch, frame);
    switch (instruction.kind) {
      case 'assign':
        return this.#assign(instruction, path, frame);
      case 'read':
        return this.#read(instruction, path, frame);
      case 'if': {
        const condition = resolve(instruction.condition);
        const select = ([yes, no]: Expression[]): Expression => ({
          kind: 'if',
          condition,
          yes: yes as Expression,
          no: no as Expression,
          span,
        });
        return path.branch(nodes, [instruction.yes, instruction.no].map(runner), select);
      }
      case 'either':
        return path.branch(nodes, instruction.branches.map(runner), (formulas) => nodes.or(formulas));
      case 'with':
        path[instruction.isChoice ? 'choose' : 'define'](nodes, resolve(instruction.value), instruction.name);
        return this.#run(instruction.body, path, frame);
      case 'await':
        path.require(resolve(instruction.value));
        return path;
      case 'assert':
        path.require(nodes.apply('TLC!Assert', resolve(instruction.value), nodes.string(textOf(instruction.value))));
        return path;
      case 'print':
        path.require(nodes.apply('TLC!PrintT', resolve(instruction.value)));
        return path;
      case 'yield':
        if (frame.mapped?.isRead === false)
          this.#layout.write(nodes, frame.mapped.cell, resolve(instruction.value), path);
        else path.values.set(yielded, path.define(nodes, resolve(instruction.value)));
        return path;
      case 'goto':
        return this.#jump(nodes, nodes.string(instruction.location), path);
      case 'call':
        return this.#call(instruction, instruction.args.map(resolve), path);
      case 'return':
        return this.#jump(nodes, this.#pop(nodes, variablesOf(this.#code as Code), path), path);
    }
  }

  #assign({ stores }: InstructionOf<'assign'>, start: Path, frame: Frame): Path {
    const resolve = (expression: Expression): Expression => this.#resolve(expression, start, frame);
    const resolved = stores.map((store) => ({ ...store, path: store.path.map(resolve), value: resolve(store.value) }));
    return resolved.reduce((path, { name, path: indices, value, span }) => {
      const nodes = new Nodes(span);
      const binding = frame.scope.get(name);
      if (binding?.mapping !== undefined) {
        path.define(nodes, value, '$value');
        if (binding.send === undefined) return this.#runMapping(nodes, binding, indices, false, path);
        path.define(nodes, nodes.list('tuple', [nodes.apply('self'), ...indices]), '$link');
        return this.#run(binding.send, path, { scope: this.#layout.program.scope }) as Path;
      }
      const cell = binding === undefined ? (frame.mapped?.cell as Cell) : whole(binding.variable);
      this.#layout.write(nodes, { variable: cell.variable, path: [...cell.path, ...indices] }, value, path);
      return path;
    }, start);
  }

  #read({ name, indices, into, span }: InstructionOf<'read'>, start: Path, frame: Frame): Path {
    const nodes = new Nodes(span);
    const resolved = indices.map((index) => this.#resolve(index, start, frame));
    const path = this.#runMapping(nodes, frame.scope.get(name) as Binding, resolved, true, start);
    path.define(nodes, path.valueOf(yielded, nodes), into);
    path.values.delete(yielded);
    return path;
  }

  #runMapping(
    nodes: Nodes,
    { variable, mapping }: Binding,
    indices: readonly Expression[],
    isRead: boolean,
    path: Path,
  ): Path {
    const cell = { variable, path: indices.map((index) => nodes.apply(path.define(nodes, index))) };
    const instructions = (mapping as Mapping)[isRead ? 'read' : 'write'];
    return this.#run(instructions, path, { scope: this.#layout.program.scope, mapped: { cell, isRead } }) as Path;
  }

  #jump(nodes: Nodes, location: Expression, path: Path): undefined {
    if (this.#layout.pc !== undefined) this.#layout.write(nodes, whole(this.#layout.pc), location, path);
    this.#ends.push(path);
    return undefined;
  }

  /** Removes the top frame, restores `variables` from it, and returns the location to which it returns. */
  #pop(nodes: Nodes, variables: readonly Variable[], path: Path): Expression {
    const layout = this.#layout;
    const stack = whole(layout.stack as Variable);
    const before = layout.read(nodes, stack, path);
    const field = (name: string): Expression =>
      nodes.index(nodes.apply('Sequences!Head', before), [nodes.string(name)]);
    for (const variable of variables) layout.write(nodes, whole(variable), field(variable.name.text), path);
    layout.write(nodes, stack, nodes.apply('Sequences!Tail', before), path);
    return field('pc');
  }

  /** A frame holds the previous values of the callee's variables. */
  #push(nodes: Nodes, callee: Code, returnTo: Expression, path: Path): void {
    const layout = this.#layout;
    const stack = whole(layout.stack as Variable);
    const fields = [
      { name: nodes.name('procedure'), value: nodes.string(callee.name.text) },
      { name: nodes.name('pc'), value: returnTo },
      ...variablesOf(callee).map((variable) => ({
        name: variable.name,
        value: layout.read(nodes, whole(variable), path),
      })),
    ];
    const top = nodes.list('tuple', [{ kind: 'record', fields, span: nodes.span }]);
    layout.write(nodes, stack, nodes.apply('Sequences!\\o', top, layout.read(nodes, stack, path)), path);
  }

  /**
   * State counts depend on how a tail call treats the stack. As in the standard translation, it restores the caller's
   * local variables but not its parameters, and a recursive one keeps the frame.
   */
  #call({ callee, returnTo, span }: InstructionOf<'call'>, args: readonly Expression[], path: Path): undefined {
    const layout = this.#layout;
    const nodes = new Nodes(span);
    if (returnTo !== undefined) this.#push(nodes, callee, nodes.string(returnTo), path);
    else if (callee !== this.#code)
      this.#push(nodes, callee, this.#pop(nodes, (this.#code as Code).locals, path), path);
    for (const [i, parameter] of callee.parameters.entries())
      layout.write(nodes, whole(parameter), args[i] as Expression, path);
    for (const local of callee.locals) layout.write(nodes, whole(local), layout.initialOf(local, path), path);
    return this.#jump(nodes, nodes.string((callee.steps[0] as Step).location), path);
  }
}

export const actionOf = (layout: StateLayout, code: Code, step: Step): Expression =>
  new ActionWriter(layout, code).action(step, code.scope);

/** In the result, `$group` is free. */
export const environmentActionOf = (layout: StateLayout, action: EnvironmentAction): Expression =>
  new ActionWriter(layout, undefined).environmentAction(action);
