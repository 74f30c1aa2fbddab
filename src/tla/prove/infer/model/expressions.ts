/** Evaluates TLA+ text in the scope of a loaded module. */
import { Compiler } from '../../../compiler/compiler.js';
import { resolveExpression } from '../../../modules/expressions.js';
import { Analysis } from '../../../modules/facts.js';
import type { Local, Term } from '../../../modules/terms.js';
import { newRuntime } from '../../../runtime/runtime.js';
import { Cursor } from '../../../syntax/cursor.js';
import { ExpressionParser } from '../../../syntax/expressions.js';
import { tokenize } from '../../../syntax/lexer.js';
import { Source, TlaError } from '../../../syntax/source.js';
import type { Expression } from '../../../syntax/tree.js';
import type { Atoms } from '../../../values/atoms.js';
import { asFunction, asInteger } from '../../../values/expect.js';
import { entriesOf, functionOfEntries, recordOf, sequenceOf } from '../../../values/functions.js';
import { range } from '../../../values/ranges.js';
import { setOf } from '../../../values/sets.js';
import type { Value } from '../../../values/value.js';
import type { Claim } from '../../claim.js';

const parse = (text: string): Expression => {
  const { tokens } = tokenize({ source: new Source('a lemma', text), start: 0, end: text.length });
  return new ExpressionParser(new Cursor(tokens)).expression();
};

/** Throws a `TlaError` if the text uses a name that the module lacks. */
export const termOfText = ({ modules }: Claim, text: string, locals: readonly Local[] = []): Term =>
  resolveExpression(parse(text), modules.scope.with(locals));

/** The body of a definition without parameters, and otherwise the term itself. */
export const unfolded = (term: Term): Term =>
  term.kind === 'call' && term.args.length === 0 && term.operator.body ? unfolded(term.operator.body) : term;

/** It compares values of different kinds without an error, as the prover does. */
export const compilerFor = ({ modules }: Claim): Compiler => {
  const { atoms, variables, substitutedVariables } = modules;
  const layout = { slotCount: variables.length + substitutedVariables.length, levelSlot: undefined, readsFiles: false };
  return new Compiler(
    new Analysis(),
    newRuntime(atoms, { isLenient: true, print: () => undefined }),
    variables,
    layout,
  );
};

/** The result of `compute`, or `undefined` if it throws a `TlaError`. */
export const ifDefined = <T>(compute: () => T): T | undefined => {
  try {
    return compute();
  } catch (error) {
    if (error instanceof TlaError) return undefined;
    throw error;
  }
};

const literalValue = (expression: Expression, atoms: Atoms): Value => {
  const all = (parts: readonly Expression[]): Value[] => parts.map((part) => literalValue(part, atoms));
  if (expression.kind === 'number') return expression.value;
  if (expression.kind === 'string') return atoms.literal(expression.value);
  if (expression.kind === 'set') return setOf(all(expression.items));
  if (expression.kind === 'tuple') return sequenceOf(all(expression.items));
  if (expression.kind === 'record')
    return recordOf(
      atoms,
      Object.fromEntries(expression.fields.map(({ name, value }) => [name.text, literalValue(value, atoms)])),
    );
  if (expression.kind === 'apply') {
    const { name, args } = expression;
    const [first = 0, second = 0] = all(args);
    if (args.length === 0) return name === 'TRUE' || name === 'FALSE' ? name === 'TRUE' : atoms.modelValue(name);
    if (name === '-.') return -asInteger(first);
    if (name === '..') return range(asInteger(first), asInteger(second));
    if (name === ':>') return functionOfEntries([[first, second]]);
    if (name === '@@') return functionOfEntries([first, second].flatMap((part) => entriesOf(asFunction(part))));
  }
  throw new TlaError(expression.span, 'this value is not finite');
};

/** The value that `show` printed as `text`. Each name in it is a model value. Throws a `TlaError`. */
export const parseValue = (text: string, atoms: Atoms): Value => literalValue(parse(text), atoms);
