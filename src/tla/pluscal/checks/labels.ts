/** The rules for labels (A PlusCal User's Manual, section 3.7). They are checked after macros are expanded. */
import { placeOf, type Span, TlaError } from '../../syntax/source.js';
import type { Name } from '../../syntax/tree.js';
import { useOf } from '../syntax/rewrite.js';
import {
  type Block,
  blocksOf,
  type Label,
  labelsIn,
  mapBlocks,
  type Routine,
  type Statement,
  statementsIn,
} from '../syntax/tree.js';

/** The values of `pc` after the end of a process and after the end of a procedure. */
export const reservedLabels = { done: 'Done', error: 'Error' } as const;

const isReserved = (text: string): boolean => text === reservedLabels.done || text === reservedLabels.error;

export interface LabelRules {
  /** Plain PlusCal lets a step assign a variable only once. */
  readonly allowsReassignment: boolean;
  /** Makes a label for a statement that needs one. Without it, a missing label is an error. */
  readonly newLabel: ((span: Span) => Label) | undefined;
}

const isJump = ({ kind }: Statement): boolean => kind === 'goto' || kind === 'call' || kind === 'return';

/** Whether a step may end inside the statement. */
export const mayEndStep = (statement: Statement): boolean =>
  isJump(statement) ||
  blocksOf(statement)
    .flatMap(statementsIn)
    .some((inner) => inner.label !== undefined || isJump(inner));

/** Whether `next` is an unlabeled `return` or `goto` that belongs to the call before it. */
export const completesCall = (statement: Statement, next: Statement | undefined): boolean =>
  statement.kind === 'call' && next?.label === undefined && (next?.kind === 'return' || next?.kind === 'goto');

/** Why the position of `statement` requires a label, if it does. */
const requiredAfter = (previous: Statement | undefined, statement: Statement): string | undefined => {
  if (statement.kind === 'while') return 'every "while" needs one';
  if (
    previous === undefined ||
    previous.kind === 'while' ||
    !mayEndStep(previous) ||
    completesCall(previous, statement)
  )
    return undefined;
  if (isJump(previous)) return `it follows a "${previous.kind}"`;
  return `the "${previous.kind}" before it contains a label, "goto", "call" or "return"`;
};

class Labeler {
  readonly #routine: Routine;
  readonly #rules: LabelRules;

  constructor(routine: Routine, rules: LabelRules) {
    this.#routine = routine;
    this.#rules = rules;
  }

  /** `assigned` holds the variables that the current step may have assigned, and is updated. */
  block(block: Block, assigned: Set<string>, isInWith: boolean): Block {
    const result: Statement[] = [];
    for (const statement of block) {
      const isFirst = statement === this.#routine.body[0];
      const previous = result.at(-1);
      // A call and the `return` after it set the procedure's variables only once.
      if (previous !== undefined && completesCall(previous, statement) && this.#assignedBy(previous).length > 0) {
        result.push(statement);
        continue;
      }
      const reason = isFirst
        ? `it is the first statement of ${this.#routine.name.text}`
        : (requiredAfter(previous, statement) ?? this.#reassignment(statement, assigned));
      const label = this.#labelOf(statement, reason, isInWith);
      if (label !== undefined) assigned.clear();
      const before = [...assigned, ...this.#assignedBy(statement)];
      const after = new Set(before);
      const inner = (part: Block): Block => {
        const own = new Set(before);
        const labeled = this.block(part, own, isInWith || statement.kind === 'with');
        if (statement.kind !== 'while') for (const name of own) after.add(name);
        return labeled;
      };
      result.push(mapBlocks({ ...statement, label }, inner));
      for (const name of after) assigned.add(name);
    }
    return result;
  }

  /** `return` restores the procedure's variables, and a recursive call sets them. */
  #assignedBy(statement: Statement): string[] {
    if (statement.kind === 'assign') return statement.assignments.flatMap(({ target }) => useOf(target)?.name ?? []);
    const { name, parameters, variables } = this.#routine;
    const setsOwn =
      statement.kind === 'return' || (statement.kind === 'call' && statement.procedure.text === name.text);
    return setsOwn ? [...parameters, ...variables].map((variable) => variable.name.text) : [];
  }

  /** No label may be inside a `with`, so it needs one itself if its body assigns a variable again. */
  #reassignment(statement: Statement, assigned: ReadonlySet<string>): string | undefined {
    if (this.#rules.allowsReassignment) return undefined;
    const parts = statement.kind === 'with' ? statementsIn(statement.body) : [statement];
    const name = parts.flatMap((part) => this.#assignedBy(part)).find((variable) => assigned.has(variable));
    return name === undefined ? undefined : `it assigns ${name} a second time in one step`;
  }

  #labelOf({ label, span }: Statement, reason: string | undefined, isInWith: boolean): Label | undefined {
    if (label !== undefined && isInWith)
      throw new TlaError(
        label.name.span,
        `found the label ${label.name.text} inside a "with"; move the labeled statement after the "with"`,
      );
    if (label !== undefined || reason === undefined) return label;
    if (isInWith)
      throw new TlaError(
        span,
        `this statement needs a label, because ${reason}, but a "with" cannot contain labels; move it after the "with"`,
      );
    if (this.#rules.newLabel === undefined)
      throw new TlaError(span, `found a statement without a label; expected one, because ${reason}`);
    return this.#rules.newLabel(span);
  }
}

/** Throws a `TlaError` at the second of two equal names. `what` is their kind, such as "label". */
export const checkDistinct = (names: readonly Name[], what: string): void => {
  const seen = new Map<string, Span>();
  for (const { text, span } of names) {
    const first = seen.get(text);
    if (first !== undefined)
      throw new TlaError(span, `the ${what} ${text} is already declared at ${placeOf(first)}; rename one of the two`);
    seen.set(text, span);
  }
};

/** The routine with all the labels that it needs. Throws a `TlaError`. */
export const withLabels = <R extends Routine>(routine: R, rules: LabelRules): R => {
  const body = new Labeler(routine, rules).block(routine.body, new Set(), false);
  const names = labelsIn(body).map(({ name }) => name);
  checkDistinct(names, 'label');
  for (const { text, span } of names)
    if (isReserved(text)) throw new TlaError(span, `the label ${text} is reserved; choose another name`);
  const texts = names.map(({ text }) => text);
  for (const statement of statementsIn(body)) {
    if (statement.kind !== 'goto') continue;
    const { text, span } = statement.target;
    if (!isReserved(text) && !texts.includes(text))
      throw new TlaError(
        span,
        `${routine.name.text} has no label ${text}; expected one of ${[...texts, reservedLabels.done].join(', ')}`,
      );
  }
  return { ...routine, body };
};
