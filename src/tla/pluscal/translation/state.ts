/** The variables of a translated program, and the meaning of expressions that read them. */
import type { Expression } from '../../syntax/tree.js';
import type { Code, Instruction, Program, Scope, Variable } from '../program/program.js';
import { substitute } from '../syntax/rewrite.js';
import { Nodes } from './nodes.js';
import { Path } from './path.js';

/** A variable, or a part of one. For a variable with a value per process, the path starts after `[self]`. */
export interface Cell {
  readonly variable: Variable;
  readonly path: readonly Expression[];
}

export const variablesOf = ({ parameters, locals }: Code): Variable[] => [...parameters, ...locals];

/** Whether every way through the instructions that ends the step returns to `location`. */
const staysAt = (location: string, instructions: readonly Instruction[]): boolean =>
  instructions.every((instruction) => {
    if (instruction.kind === 'if') return staysAt(location, [...instruction.yes, ...instruction.no]);
    if (instruction.kind === 'either') return staysAt(location, instruction.branches.flat());
    if (instruction.kind === 'with') return staysAt(location, instruction.body);
    return instruction.kind !== 'goto' || instruction.location === location;
  });

/** As in the standard translation, there is no `pc` if each process only repeats one step. */
const needsPc = ({ isModular, procedures, processes }: Program): boolean =>
  isModular ||
  procedures.length > 0 ||
  processes.some(({ isLoop, code: { steps } }) => {
    const [loop] = steps[0]?.instructions ?? [];
    return !isLoop || steps.length > 1 || loop?.kind !== 'if' || !staysAt(steps[0]?.location ?? '', loop.yes);
  });

export class StateLayout {
  readonly program: Program;
  readonly hasIds: boolean;
  readonly pc: Variable | undefined;
  readonly stack: Variable | undefined;
  readonly variables: readonly Variable[];
  /** The names that replacements contain, so that no quantifier may capture them. */
  readonly #avoided: ReadonlySet<string>;

  constructor(program: Program) {
    const { globals, procedures, processes, scope } = program;
    this.program = program;
    this.hasIds = processes.every(({ ids }) => ids !== undefined);
    const control = (text: string): Variable => ({
      name: { ...program.name, text },
      initial: undefined,
      scope,
      isPerProcess: this.hasIds,
    });
    this.pc = needsPc(program) ? control('pc') : undefined;
    this.stack = procedures.length > 0 ? control('stack') : undefined;
    const locals = [...procedures, ...processes.map(({ code }) => code)].flatMap(variablesOf);
    this.variables = [this.pc ?? [], globals, this.stack ?? [], locals].flat();
    this.#avoided = new Set(['self', ...this.variables.map(({ name }) => name.text)]);
  }

  /** The current value of a cell. Without a path, it is the value before the step. */
  read(nodes: Nodes, cell: Cell, path = new Path([])): Expression {
    return nodes.index(path.valueOf(cell.variable.name.text, nodes), this.#indicesOf(nodes, cell));
  }

  write(nodes: Nodes, cell: Cell, value: Expression, path: Path): void {
    const { text } = cell.variable.name;
    path.assign(nodes, text, nodes.updated(path.valueOf(text, nodes), this.#indicesOf(nodes, cell), value));
  }

  /** Replaces the names of variables by their current values. `mapped` is the cell that `$variable` stands for. */
  resolve(expression: Expression, scope: Scope, path?: Path, mapped?: Cell): Expression {
    return substitute(
      expression,
      (name, span) => {
        const variable = scope.get(name)?.variable;
        const cell = name === '$variable' ? mapped : variable && { variable, path: [] };
        return cell && this.read(new Nodes(span), cell, path);
      },
      this.#avoided,
    );
  }

  /** The variable's initial value, or the set of them. */
  initialOf({ name, initial, scope }: Variable, path?: Path): Expression {
    return initial === undefined
      ? new Nodes(name.span).apply('defaultInitValue')
      : this.resolve(initial.value, scope, path);
  }

  #indicesOf(nodes: Nodes, { variable, path }: Cell): readonly Expression[] {
    return variable.isPerProcess ? [nodes.apply('self'), ...path] : path;
  }
}
