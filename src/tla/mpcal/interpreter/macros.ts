/** Runs a mapping macro on one cell, searching its choices. */
import type { Span } from '../../syntax/source.js';
import type { Macro, Place } from '../program/tree.js';
import { Choices } from '../shared/choices.js';
import type { Data } from '../values/data.js';
import { same } from '../values/order.js';
import { blocked, type CompiledBlock, compileBlock, type Run } from './blocks.js';
import { type Evaluator, noContext } from './evaluator.js';

class MacroRun implements Run {
  readonly self: Data;
  readonly target: Data | undefined;
  readonly locals = noContext.locals;
  readonly variables = noContext.variables;
  cell: Data = false;
  span: Span | undefined = undefined;
  #choices: Choices | undefined = undefined;

  constructor(self: Data, target: Data | undefined) {
    this.self = self;
    this.target = target;
  }

  /** The cell after the next way through `block` that does not block. */
  next(block: CompiledBlock, cell: Data, value?: Data): Data | undefined {
    do {
      this.cell = cell;
      if (block(this, value) !== blocked) return this.cell;
    } while (this.advance());
    return undefined;
  }

  advance(): boolean {
    return this.#choices?.advance() ?? false;
  }

  choose(count: number): number {
    this.#choices ??= new Choices();
    return this.#choices.choose(count, 0);
  }

  store(_: Place, value: Data): void {
    this.cell = value;
  }

  read(): undefined {
    return undefined;
  }

  write(): boolean {
    return false;
  }
}

/** Its methods throw a `DataError` if the macro fails an assertion or has an expression without a value. */
export class MacroRunner {
  readonly macro: Macro;
  readonly #read: CompiledBlock;
  readonly #write: CompiledBlock;

  constructor(evaluator: Evaluator, macro: Macro) {
    this.macro = macro;
    this.#read = compileBlock(evaluator, macro.read);
    this.#write = compileBlock(evaluator, macro.write, macro.value);
  }

  /** The cell after a read that yields `value`; `undefined` if no read can. */
  read(self: Data, cell: Data, value: Data): Data | undefined {
    return new MacroRun(self, value).next(this.#read, cell);
  }

  /** The cell after each way through a write. */
  writes(self: Data, cell: Data, value: Data): Data[] {
    const run = new MacroRun(self, undefined);
    const cells: Data[] = [];
    for (let after = run.next(this.#write, cell, value); after !== undefined;) {
      cells.push(after);
      after = run.advance() ? run.next(this.#write, cell, value) : undefined;
    }
    return cells;
  }

  /** The cell after a write, changed if any choice changes it; `undefined` if the write blocks. */
  write(self: Data, cell: Data, value: Data): Data | undefined {
    const run = new MacroRun(self, undefined);
    let after = run.next(this.#write, cell, value);
    while (after !== undefined && run.advance() && same(after, cell))
      after = run.next(this.#write, cell, value) ?? after;
    return after;
  }
}
