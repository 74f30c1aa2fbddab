/** Cuts a body into steps at its labels, and lifts the mapped reads out of its statements. */
import { type Span, TlaError } from '../../syntax/source.js';
import type { Expression } from '../../syntax/tree.js';
import { completesCall, mayEndStep } from '../checks/labels.js';
import { rewrite, type Use, useOf, usesIn } from '../syntax/rewrite.js';
import { type Assignment, type Block, blocksOf, type Statement, type StatementOf } from '../syntax/tree.js';
import type { Code, Instruction, Scope, Step, Store } from './program.js';

export interface BodyContext {
  readonly scope: Scope;
  /** The value of `pc` for a label of this body, or for a reserved one. */
  locationOf(label: string): string;
  calleeOf(call: StatementOf<'call'>): Code;
}

export class StepBuilder {
  readonly #context: BodyContext;
  #reads = 0;

  constructor(context: BodyContext) {
    this.#context = context;
  }

  /** The steps of all labels in `block`. After its last statement, control goes to the label `after`. */
  steps(block: Block, after: string): Step[] {
    return block.flatMap((statement, i) => {
      const { label } = statement;
      const innerAfter = (statement.kind === 'while' ? label : block[i + 1]?.label)?.name.text ?? after;
      const inner = blocksOf(statement).flatMap((part) => this.steps(part, innerAfter));
      if (label === undefined) return inner;
      const instructions = this.instructions(
        [{ ...statement, label: undefined }, ...block.slice(i + 1)],
        after,
        statement,
      );
      return [{ label, location: this.#context.locationOf(label.name.text), instructions }, ...inner];
    });
  }

  /**
   * The instructions up to the end of the step. Without `after`, they fall through at the end of the block. `origin` is
   * the statement at which the step or the branch starts.
   */
  instructions(block: Block, after: string | undefined, origin: Pick<Statement, 'label' | 'span'>): Instruction[] {
    const out: Instruction[] = [];
    for (const [i, statement] of block.entries()) {
      const { span, label } = statement;
      if (label !== undefined) return [...out, this.#goto(label.name.text, span)];
      if (statement.kind === 'while') {
        const condition = this.#lifted(statement.condition, out);
        const yes = this.instructions(statement.body, origin.label?.name.text, statement);
        return [
          ...out,
          { kind: 'if', condition, yes, no: this.instructions(block.slice(i + 1), after, statement), span },
        ];
      }
      const next = block[i + 1];
      const target = mayEndStep(statement) ? (next?.label?.name.text ?? after) : undefined;
      if (statement.kind === 'call') this.#call(statement, next, target as string, out);
      else this.#add(statement, target, out);
      if (target !== undefined) return out;
    }
    return after === undefined ? out : [...out, this.#goto(after, origin.span)];
  }

  #goto(label: string, span: Span): Instruction {
    return { kind: 'goto', location: this.#context.locationOf(label), span };
  }

  #call(call: StatementOf<'call'>, next: Statement | undefined, after: string, out: Instruction[]): void {
    const args = call.args.flatMap((arg) => (arg.kind === 'value' ? [this.#lifted(arg.value, out)] : []));
    const completion = completesCall(call, next) ? next : undefined;
    const label = completion?.kind === 'goto' ? completion.target.text : after;
    const returnTo = completion?.kind === 'return' ? undefined : this.#context.locationOf(label);
    out.push({ kind: 'call', callee: this.#context.calleeOf(call), args, returnTo, span: call.span });
  }

  #add(statement: Statement, after: string | undefined, out: Instruction[]): void {
    const { span } = statement;
    const inner = (block: Block): Instruction[] => this.instructions(block, after, statement);
    if (statement.kind === 'assign')
      out.push({ kind: 'assign', stores: statement.assignments.map((part) => this.#store(part, out)), span });
    else if (statement.kind === 'if')
      out.push({
        kind: 'if',
        condition: this.#lifted(statement.condition, out),
        yes: inner(statement.yes),
        no: inner(statement.no),
        span,
      });
    else if (statement.kind === 'either') out.push({ kind: 'either', branches: statement.branches.map(inner), span });
    else if (statement.kind === 'with') {
      const { name, isChoice, value, body } = statement;
      out.push({ kind: 'with', name: name.text, isChoice, value: this.#lifted(value, out), body: inner(body), span });
    } else if (statement.kind === 'goto') out.push(this.#goto(statement.target.text, span));
    else if (statement.kind === 'return') out.push({ kind: 'return', span });
    else if ('value' in statement) out.push({ kind: statement.kind, value: this.#lifted(statement.value, out), span });
  }

  #store({ target, value }: Assignment, out: Instruction[]): Store {
    const { name, indices, span } = useOf(target) as Use;
    const mapping = this.#context.scope.get(name)?.mapping;
    if (mapping !== undefined && indices.length > mapping.indexCount)
      throw new TlaError(
        span,
        `this assigns to a part of a value that ${mapping.name.text} maps, which hides a read; read the value, change it with EXCEPT, and assign the whole`,
      );
    return { name, path: indices.map((index) => this.#lifted(index, out)), value: this.#lifted(value, out), span };
  }

  /** Adds one `read` to `out` for each mapped read in the expression, from left to right. */
  #lifted(expression: Expression, out: Instruction[]): Expression {
    return rewrite(expression, (node, around) => {
      const use = useOf(node);
      if (use === undefined || around.isBound(use.name)) return undefined;
      const { name, span } = use;
      if (this.#context.scope.get(name)?.mapping?.indexCount !== use.indices.length) return undefined;
      const bound = use.indices.flatMap(usesIn).find((inner) => around.isBound(inner.name));
      if (bound !== undefined)
        throw new TlaError(
          span,
          `this read of the mapped parameter ${name} runs before the expression that binds ${bound.name}; bind ${bound.name} in a "with" statement`,
        );
      const indices = use.indices.map(around.rewrite);
      const into = `#read${this.#reads++}`;
      out.push({ kind: 'read', name, indices, into, span });
      return { kind: 'apply', name: into, args: [], span };
    });
  }
}
