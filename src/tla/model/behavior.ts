/** Splits the configured specification into its initial predicate, its next-state action and its fairness. */
import { levels } from '../modules/facts.js';
import { argOf, formOf, type Term } from '../modules/terms.js';
import { TlaError } from '../syntax/source.js';
import type { Name } from '../syntax/tree.js';
import { type Spec, termNamed } from './spec.js';
import { conjunctsOf } from './temporal.js';

export interface Behavior {
  readonly init: Term;
  readonly next: Term;
  /** The `v` of `[][Next]_v`, if the configuration names a SPECIFICATION. */
  readonly subscript?: Term;
  /** The other temporal conjuncts. */
  readonly liveness: readonly Term[];
}

/** Whether the term is `[][A]_v`. */
export const isAlwaysStep = (term: Term): boolean => term.kind === 'always' && argOf(term, 0).kind === 'square';

const split = (spec: Spec, name: Name): Behavior => {
  const whole = termNamed(spec, name, levels.temporal);
  const conjuncts = conjunctsOf(spec, whole);
  for (const term of conjuncts) if (term.kind === 'unsupported') throw new TlaError(term.span, term.sentence);
  const initial = conjuncts.filter((term) => spec.analysis.of(term).level <= levels.state);
  const [step, second] = conjuncts.filter(isAlwaysStep);
  if (step === undefined || initial.length === 0)
    throw new TlaError(
      whole.span,
      `${name.text} has no ${step === undefined ? 'conjunct [][Next]_vars' : 'initial predicate'}; expected the form Init /\\ [][Next]_vars /\\ Fairness`,
    );
  if (second !== undefined)
    throw new TlaError(
      second.span,
      `found a second conjunct [][A]_v in ${name.text}; combine the two actions into one`,
    );
  return {
    init: formOf('and', initial, (initial[0] as Term).span),
    next: argOf(argOf(step, 0), 0),
    subscript: argOf(argOf(step, 0), 1),
    liveness: conjuncts.filter((term) => term !== step && !initial.includes(term)),
  };
};

/** `undefined` if the configuration asks only for the assumptions to be checked. Throws a `TlaError`. */
export const behaviorOf = (spec: Spec): Behavior | undefined => {
  const { sections } = spec.config;
  const [[specification], [init], [next]] = [sections.SPECIFICATION, sections.INIT, sections.NEXT];
  const part = init ?? next;
  if (specification !== undefined && part !== undefined)
    throw new TlaError(part.span, 'found both SPECIFICATION and INIT or NEXT; expected only one of the two forms');
  if (specification !== undefined) return split(spec, specification);
  if (init !== undefined && next !== undefined)
    return { init: termNamed(spec, init, levels.state), next: termNamed(spec, next, levels.action), liveness: [] };
  const orphan = part ?? sections.INVARIANT[0] ?? sections.PROPERTY[0];
  if (orphan !== undefined)
    throw new TlaError(orphan.span, 'the configuration names no behavior; add SPECIFICATION, or both INIT and NEXT');
  return undefined;
};
