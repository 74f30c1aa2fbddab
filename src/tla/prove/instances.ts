/** The conditions under which the properties of an abstract spec carry over to a spec that refines it. */
import { type Analysis, levels } from '../modules/facts.js';
import { substituted } from '../modules/substitute.js';
import { callOf, type Instantiation, newOperator, type Term, type Variable } from '../modules/terms.js';
import { TlaError } from '../syntax/source.js';

/** An instance that a formula uses, with the arguments for its parameters. */
interface Use {
  readonly instance: Instantiation;
  readonly args: readonly Term[];
  /** The quantifiers and LETs that enclose it, innermost first. */
  readonly around: readonly Term[];
}

/** The instances from which `formula` takes its spec. A module of constant operators is only a library. */
const usesIn = (formula: Term, analysis: Analysis): Use[] => {
  const uses: Use[] = [];
  const terms = new Map<Term, readonly Term[]>([[formula, []]]);
  for (const [term, around] of terms) {
    const binds = term.kind === 'binder' || term.kind === 'let';
    for (const arg of term.args) terms.set(arg, binds && arg === term.args.at(-1) ? [term, ...around] : around);
    if (term.kind !== 'call') continue;
    const { importedBy = [], body, parameters } = term.operator;
    const isTemporal = analysis.of(term).level === levels.temporal;
    for (const instance of importedBy) {
      const args = term.args.slice(0, instance.hidden.length);
      const isKnown = args.length === 0 && uses.some((use) => use.instance === instance);
      if (!isKnown && (instance.hasVariables || isTemporal)) uses.push({ instance, args, around });
    }
    if (body !== undefined && (isTemporal || importedBy.length === 0) && !analysis.isRecursive(term.operator))
      terms.set(parameters.length === 0 ? body : substituted(body, parameters, term.args), around);
  }
  return uses;
};

/** The claim that `term` holds for all values of the names that are bound around it. */
const generalized = (term: Term, around: readonly Term[], analysis: Analysis): Term =>
  around.reduce((inner, outer): Term => {
    if (analysis.of(inner).free.size === 0) return inner;
    const args = outer.args.with(-1, inner);
    return outer.kind === 'binder' ? { ...outer, form: 'forall', args } : { ...outer, args };
  }, term);

/**
 * The assumptions of the instances in `formula`, after substitution. Throws a `TlaError` if a constant is replaced by
 * an expression that can change.
 */
export const instanceAssumptions = (
  formula: Term,
  analysis: Analysis,
  variablesIn: (term: Term) => readonly Variable[],
): { readonly name: string; readonly term: Term }[] =>
  usesIn(formula, analysis).flatMap(({ instance: { module, hidden, constants, assumptions }, args, around }) => {
    for (const { name, body } of constants)
      for (const variable of variablesIn(substituted(body as Term, hidden, args)))
        throw new TlaError(
          module.span,
          `the constant ${name} of ${module.text} is replaced by an expression that reads the variable ${variable.name}; substitute a constant, or declare ${name} as a variable`,
        );
    return assumptions.map((resolve, i) => {
      const [name, body] = [`ASSUME ${i + 1} of ${module.text}`, resolve()];
      const operator = newOperator(name, body.span, { body, parameters: hidden });
      return { name, term: generalized(callOf(operator, args, body.span), around, analysis) };
    });
  });
