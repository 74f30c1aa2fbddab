/** Checks how a body uses variables. The names that are not variables are resolved later, as TLA+. */
import { TlaError } from '../../syntax/source.js';
import { spelled, type Use, useOf, usesIn } from '../syntax/rewrite.js';
import {
  type Assignment,
  type Block,
  type Declaration,
  expressionsOf,
  type RoutineParameter,
  type Statement,
  statementsIn,
} from '../syntax/tree.js';
import { withIndices } from './arguments.js';

export interface Visibility {
  /** The variables and parameters that the body may read and assign. */
  readonly variables: ReadonlyMap<string, Declaration | RoutineParameter>;
  /** The names that the body must not mention, each with the sentence that says why. */
  readonly refused: ReadonlyMap<string, string>;
}

const checkUse = (
  { variables, refused }: Visibility,
  { name, span }: Omit<Use, 'indices'>,
  indexCount: number,
): void => {
  const variable = variables.get(name);
  const sentence = variable === undefined ? refused.get(name) : undefined;
  if (sentence !== undefined) throw new TlaError(span, sentence);
  if (variable !== undefined && 'indexCount' in variable && indexCount < variable.indexCount)
    throw new TlaError(
      span,
      `${name} is used with too few indices; expected ${variable.indexCount}, as in its declaration "ref ${withIndices(name, variable.indexCount)}"`,
    );
};

const checkVariable = ({ variables }: Visibility, { name, span }: Omit<Use, 'indices'>, verb: string): void => {
  if (variables.has(name)) return;
  if (name !== spelled(name))
    throw new TlaError(span, `${spelled(name)} is bound by "with", so it cannot be ${verb}; expected a variable`);
  throw new TlaError(span, `${name} is not a variable here, so it cannot be ${verb}; declare it after "variables"`);
};

const checkAssignments = (visibility: Visibility, assignments: readonly Assignment[]): void => {
  const earlier: Use[] = [];
  for (const { target } of assignments) {
    const use = useOf(target);
    if (use === undefined)
      throw new TlaError(target.span, 'a macro assigns to this argument; expected a variable, or a part of one');
    checkVariable(visibility, use, 'assigned');
    if (earlier.some(({ name, indices }) => name === use.name && (indices.length === 0 || use.indices.length === 0)))
      throw new TlaError(
        use.span,
        `this statement assigns ${use.name} twice; only different parts of a variable can be assigned together`,
      );
    earlier.push(use);
  }
};

const checkStatement = (visibility: Visibility, statement: Statement): void => {
  for (const use of expressionsOf(statement).flatMap(usesIn)) checkUse(visibility, use, use.indices.length);
  if (statement.kind === 'assign') checkAssignments(visibility, statement.assignments);
  if (statement.kind !== 'call') return;
  for (const arg of statement.args) {
    if (arg.kind !== 'ref') continue;
    const use = { name: arg.name.text, span: arg.name.span };
    checkUse(visibility, use, arg.indexCount);
    checkVariable(visibility, use, 'passed by ref');
  }
};

/** Checks a body without macro calls, and the initial values of its variables. Throws a `TlaError`. */
export const checkNames = (visibility: Visibility, body: Block, declarations: readonly Declaration[] = []): void => {
  for (const { initial } of declarations)
    for (const use of initial === undefined ? [] : usesIn(initial.value)) checkUse(visibility, use, use.indices.length);
  for (const statement of statementsIn(body)) checkStatement(visibility, statement);
};
