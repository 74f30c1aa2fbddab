/** Runs the statements of labels and mapping macros. */
import { positionOf, type Span } from '../../syntax/source.js';
import type { Block, Place, Slot, Statement } from '../program/tree.js';
import { failAssertion } from '../shared/failure.js';
import type { Use } from '../shared/resource.js';
import { elementsOf } from '../values/contents.js';
import type { Data } from '../values/data.js';
import { putAt } from '../values/functions.js';
import { same } from '../values/order.js';
import { type Closure, type Context, type Evaluator, type Frame, FrameLayout, listClosure } from './evaluator.js';

/** One attempt of a label or a macro. */
export interface Run extends Context {
  cell: Data;
  /** The statement that is running. */
  span: Span | undefined;
  /** The value that a read macro must yield. */
  readonly target: Data | undefined;
  /** A number below `count`, or `undefined` to block. */
  choose(count: number, kind: 'either' | 'with'): number | undefined;
  store(place: Place, value: Data): void;
  read(use: Use, path: readonly Data[]): Data | undefined;
  write(use: Use, path: readonly Data[], value: Data): boolean;
}

export const blocked = false;

/** The next value of `pc`, `blocked`, or `undefined` if execution continues after the block. */
export type Outcome = string | typeof blocked | undefined;

type Action = (frame: Frame<Run>) => Outcome;

/** `file:line`. */
export const lineOf = (span: Span): string => `${span.source.path}:${positionOf(span).line}`;

class BlockCompiler {
  readonly #evaluator: Evaluator;
  readonly #layout: FrameLayout;

  constructor(evaluator: Evaluator, layout: FrameLayout) {
    this.#evaluator = evaluator;
    this.#layout = layout;
  }

  block(block: Block): Action {
    const actions = block.map((statement) => this.#statement(statement, block));
    const spans = block.map(({ span }) => span);
    return (frame) => {
      for (let i = 0; i < actions.length; i++) {
        frame[1].span = spans[i];
        const outcome = (actions[i] as Action)(frame);
        if (outcome !== undefined) return outcome;
      }
      return undefined;
    };
  }

  #statement(statement: Statement, block: Block): Action {
    const [layout, evaluator] = [this.#layout, this.#evaluator];
    const value = ('value' in statement && statement.value && evaluator.closure(statement.value, layout)) as Closure;
    const path = listClosure(
      'path' in statement ? statement.path.map((index) => evaluator.closure(index, layout)) : [],
    );
    switch (statement.kind) {
      case 'bind':
      case 'set': {
        const index = statement.kind === 'bind' ? layout.add(statement.slot) : layout.find(statement.slot)[1];
        return (frame) => {
          frame[index] = value ? value(frame) : undefined;
          return undefined;
        };
      }
      case 'store': {
        const { place } = statement;
        const old = evaluator.closure({ kind: 'state', place }, layout);
        const next: Closure =
          statement.path.length === 0 ? value : (frame) => putAt(old(frame), path(frame), value(frame));
        return (frame) => void frame[1].store(place, next(frame));
      }
      case 'read': {
        const index = layout.add(statement.slot);
        return (frame) => {
          frame[index] = frame[1].read(statement.use, path(frame));
          return frame[index] === undefined ? blocked : undefined;
        };
      }
      case 'write':
        return (frame) => (frame[1].write(statement.use, path(frame), value(frame)) ? undefined : blocked);
      case 'if': {
        const [yes, no] = statement.blocks.map((block) => this.block(block)) as [Action, Action];
        return (frame) => (value(frame) === true ? yes(frame) : no(frame));
      }
      case 'either': {
        const branches = statement.blocks.map((block) => this.block(block));
        return (frame) => {
          const choice = frame[1].choose(branches.length, 'either');
          return choice === undefined ? blocked : (branches[choice] as Action)(frame);
        };
      }
      case 'pick':
        return this.#pick(statement, value, block);
      case 'await':
        return (frame) => (value(frame) === true ? undefined : blocked);
      case 'yield':
        return (frame) => (same(value(frame), frame[1].target as Data) ? undefined : blocked);
      case 'goto':
        return value as Action;
      case 'assert':
        return (frame) => (value(frame) === true ? undefined : failAssertion(statement.text, lineOf(statement.span)));
    }
  }

  #pick(statement: Statement & { readonly kind: 'pick' }, set: Closure, block: Block): Action {
    const index = this.#layout.add(statement.slot);
    const contains = statement.contains && this.#evaluator.closure(statement.contains, this.#layout);
    // If the pick is yielded as it is, no other element can match, and the set may be infinite.
    const isYielded = block.some(
      (other) => other.kind === 'yield' && other.value.kind === 'slot' && other.value.slot === statement.slot,
    );
    return (frame) => {
      const run = frame[1];
      // A read macro usually yields the element that it picks. Trying that first avoids building a huge set.
      if (contains !== undefined && run.target !== undefined && (isYielded || run.choose(2, 'either') === 0)) {
        frame[index] = run.target;
        return contains(frame) === true ? undefined : blocked;
      }
      const elements = elementsOf(set(frame));
      const choice = elements.length === 0 ? undefined : run.choose(elements.length, 'with');
      if (choice === undefined) return blocked;
      frame[index] = elements[choice];
      return undefined;
    };
  }
}

/** Runs a block. `argument` is the value of its `parameter`. */
export type CompiledBlock = (run: Run, argument?: Data) => Outcome;

export const compileBlock = (evaluator: Evaluator, block: Block, parameter: Slot = { name: '' }): CompiledBlock => {
  const layout = new FrameLayout(undefined, [parameter]);
  const action = new BlockCompiler(evaluator, layout).block(block);
  return (run, argument) => {
    const frame = layout.create(undefined, run);
    frame[2] = argument;
    return action(frame);
  };
};
