/** Loads a module, and splits the formulas of a claim about it into closed conjuncts. */
import { isAlwaysStep } from '../model/behavior.js';
import { refuseAmbiguousLocals } from '../modules/algorithm.js';
import { resolveExpression } from '../modules/expressions.js';
import { Analysis, levelNames, levels } from '../modules/facts.js';
import { ModuleFiles } from '../modules/files.js';
import { LinkedModules } from '../modules/link.js';
import { type TranslationOptions, translationUseOf } from '../modules/stored-translations.js';
import { substituted } from '../modules/substitute.js';
import { argOf, type Operator, type Term, type Variable, variableDeclaredBy } from '../modules/terms.js';
import { Cursor } from '../syntax/cursor.js';
import { ExpressionParser } from '../syntax/expressions.js';
import { tokenize } from '../syntax/lexer.js';
import { Source, TlaError } from '../syntax/source.js';
import { Atoms } from '../values/atoms.js';
import type { TlaProofOptions } from './api.js';
import { hintOf } from './hints.js';
import { instanceAssumptions } from './instances.js';

/** A closed term, with a name for reports. */
export interface Conjunct {
  readonly name: string;
  readonly term: Term;
  /** The definitions that it is a conjunct of, outermost first. */
  readonly within?: readonly string[];
  /** For `By(term, hypotheses)`, the conjuncts of the invariant that its proof uses. */
  readonly uses?: readonly Conjunct[];
}

/** A temporal formula, taken apart. */
export interface SpecParts {
  readonly init: readonly Conjunct[];
  /** The `[A]_v` of each conjunct `[][A]_v`. */
  readonly next: readonly Conjunct[];
  readonly fairness: readonly Conjunct[];
  readonly others: readonly Conjunct[];
}

/** Every term that `roots` contain or refer to. */
export const termsBehind = (roots: readonly Term[]): ReadonlySet<Term> => {
  const terms = new Set(roots);
  for (const term of terms) {
    for (const arg of term.args) terms.add(arg);
    if (term.kind === 'call' && term.operator.body !== undefined) terms.add(term.operator.body);
    if (term.kind === 'unsupported' && term.unbounded !== undefined) terms.add(term.unbounded);
  }
  return terms;
};

/** The terms of these conjuncts. */
export const termsOf = (conjuncts: readonly Conjunct[]): Term[] => conjuncts.map(({ term }) => term);

/** What is to be proved. A liveness proof derives further claims from the loaded one. */
export type Claim = Pick<LoadedClaim, keyof LoadedClaim>;

/** Loading the same text twice gives conjuncts in the same order. */
export class LoadedClaim {
  readonly files: ModuleFiles;
  readonly modules: LinkedModules;
  readonly constants: readonly Operator[];
  readonly assumptions: readonly Conjunct[];
  readonly invariant: readonly Conjunct[];
  readonly safety: readonly Conjunct[];
  readonly spec: SpecParts;
  readonly abstract: SpecParts;
  readonly liveness: Term | undefined;
  /** All terms that the safety proof depends on. */
  readonly terms: readonly Term[];
  readonly #analysis = new Analysis();
  readonly #variables = new Map<Term, readonly Variable[]>();

  /** Throws a `TlaError`. */
  constructor(source: Source, options: TlaProofOptions & TranslationOptions) {
    this.files = new ModuleFiles(source, options.libraries ?? [], translationUseOf(options));
    const modules = new LinkedModules(this.files, new Atoms());
    this.modules = modules;
    this.constants = [...modules.scope.names.values()].flatMap((meaning) =>
      meaning.kind === 'operator' && meaning.operator.declares === 'constant' ? [meaning.operator] : [],
    );
    this.assumptions = [
      ...[...modules.assumptions, ...modules.axioms].flatMap((term) => this.#checked(term, 'ASSUME', levels.constant)),
      ...this.#parse('assume', options.assume, levels.constant),
    ];
    this.invariant = this.#parse('invariant', options.invariant ?? '', levels.state);
    this.safety = this.#parse('safety', options.safety, levels.state);
    this.spec = this.#specParts(this.#parse('spec', options.spec ?? 'Spec', levels.temporal));
    this.abstract = this.#abstractOf(options.refines);
    this.liveness = options.liveness === undefined ? undefined : this.#resolve('liveness', options.liveness);
    for (const { error } of modules.hidings) throw error;
    const { spec, abstract } = this;
    if (spec.init.length === 0)
      throw new TlaError(spec.next[0]?.term.span, 'found no initial predicate; expected Init /\\ [][Next]_vars');
    for (const { term } of abstract.others)
      throw new TlaError(term.span, 'this temporal formula cannot be proved; expected Init /\\ [][Next]_vars');
    const used = [this.assumptions, this.invariant, this.safety, spec.init, spec.next, abstract.init, abstract.next];
    this.terms = [...termsBehind(termsOf(used.flat()))];
    for (const term of this.terms) this.#checkSupported(term);
    for (const { term } of [...this.invariant, ...this.safety, ...abstract.init, ...abstract.next].flatMap(
      ({ uses = [] }) => uses,
    ))
      if (!termsOf(this.invariant).includes(term))
        throw new TlaError(
          term.span,
          'By names this hypothesis, but it is no conjunct of the invariant; add its name there',
        );
    refuseAmbiguousLocals(this.files.inReadingOrder(), [
      ...this.terms,
      ...termsBehind(this.liveness ? [this.liveness] : []),
    ]);
    if (this.liveness === undefined) return;
    this.#analysis.of(this.liveness);
    for (const term of termsBehind([this.liveness, ...termsOf([...spec.fairness, ...spec.others])]))
      if (term.kind !== 'enabled') this.#checkSupported(term);
  }

  /** The spec's variables that a closed term may read. */
  readonly variablesIn = (term: Term): readonly Variable[] => {
    const variables =
      this.#variables.get(term) ??
      [...termsBehind([term])].flatMap((inner) =>
        inner.kind === 'call' && inner.operator.body === undefined ? (variableDeclaredBy(inner.operator) ?? []) : [],
      );
    this.#variables.set(term, variables);
    return variables;
  };

  /** Whether a term has no variables, primes or free locals. */
  readonly isConstant = (term: Term): boolean => {
    const { level, free } = this.#analysis.of(term);
    return level === levels.constant && free.size === 0 && this.variablesIn(term).length === 0;
  };

  #checkSupported(term: Term): void {
    const refuse = (construct: string, advice: string): never => {
      throw new TlaError(term.span, `the prover does not support ${construct}; ${advice}`);
    };
    if (term.kind === 'enabled') refuse('ENABLED', "write the action's guard instead");
    if (term.kind === 'compose') refuse('\\cdot', 'write one action instead');
    if (term.kind === 'call' && this.#analysis.isRecursive(term.operator))
      refuse(`the recursive operator ${term.operator.name}`, 'define it with quantifiers');
    if (term.kind !== 'binder' || term.form !== 'recursiveFunction') return;
    const self = term.patterns.at(-1)?.locals[0];
    if (self !== undefined && this.#analysis.of(argOf(term, -1)).free.has(self))
      refuse(`the recursive function ${self.name}`, 'define it with quantifiers');
  }

  #parse(option: string, text: string | undefined, levelMax: number): Conjunct[] {
    return text === undefined ? [] : this.#checked(this.#resolve(option, text), option, levelMax);
  }

  #resolve(option: string, text: string): Term {
    const cursor = new Cursor(tokenize({ source: new Source(`--${option}`, text), start: 0, end: text.length }).tokens);
    const expression = new ExpressionParser(cursor).expression();
    if (cursor.peek().kind !== 'end') throw cursor.unexpected('the end of the expression');
    return resolveExpression(expression, this.modules.scope);
  }

  #checked(term: Term, name: string, levelMax: number): Conjunct[] {
    const { level } = this.#analysis.of(term);
    if (level > levelMax) throw new TlaError(term.span, `found ${levelNames[level]}; expected ${levelNames[levelMax]}`);
    return this.#split(term, name);
  }

  #split(term: Term, name: string): Conjunct[] {
    if (term.kind === 'and') {
      const flattened = (part: Term): Term[] => (part.kind === 'and' ? part.args.flatMap(flattened) : [part]);
      return flattened(term).flatMap((part, i) => this.#split(part, `${name}!${i + 1}`));
    }
    if (hintOf(term) === 'By') {
      const named = this.#split(argOf(term, 1), name).filter((part) => part.term.kind !== 'value');
      return this.#split(argOf(term, 0), name).map((part) => ({ ...part, uses: [...(part.uses ?? []), ...named] }));
    }
    const isTemporal = this.#analysis.of(term).level === levels.temporal;
    if (term.kind === 'let' && isTemporal) return this.#split(argOf(term, 0), name);
    if (term.kind !== 'call' || this.#analysis.isRecursive(term.operator)) return [{ name, term }];
    const { body, parameters } = term.operator;
    if (body === undefined || (parameters.length > 0 && !isTemporal)) return [{ name, term }];
    const definition = term.operator.name;
    const parts = this.#split(parameters.length === 0 ? body : substituted(body, parameters, term.args), definition);
    return parts.map((part) => ({ ...part, within: [definition, ...(part.within ?? [])] }));
  }

  #isFairness(term: Term): boolean {
    if (term.kind !== 'binder' || term.form !== 'forall') return term.kind === 'weakFair' || term.kind === 'strongFair';
    return this.#split(argOf(term, -1), '').every((part) => this.#isFairness(part.term));
  }

  /** The assumptions of the abstract spec must be proved too, so they join its initial predicate. */
  #abstractOf(text: string | undefined): SpecParts {
    const parts = this.#specParts(this.#parse('refines', text, levels.temporal));
    if (text === undefined) return parts;
    const assumptions = instanceAssumptions(this.#resolve('refines', text), this.#analysis, this.variablesIn);
    return { ...parts, init: [...assumptions, ...parts.init] };
  }

  #specParts(conjuncts: readonly Conjunct[]): SpecParts {
    const init = conjuncts.filter(({ term }) => this.#analysis.of(term).level <= levels.state);
    const steps = conjuncts.filter(({ term }) => isAlwaysStep(term));
    const fairness = conjuncts.filter(({ term }) => this.#isFairness(term));
    const others = conjuncts.filter((conjunct) => ![init, steps, fairness].some((list) => list.includes(conjunct)));
    const first = others[0] ?? conjuncts[0];
    if (first !== undefined && steps.length === 0)
      throw new TlaError(first.term.span, 'found no conjunct [][Next]_vars; expected Init /\\ [][Next]_vars');
    const next = steps.map(({ name, term, ...rest }) => {
      const action = argOf(argOf(term, 0), 0);
      return {
        ...rest,
        name: action.kind === 'call' && action.operator.body ? action.operator.name : name,
        term: argOf(term, 0),
      };
    });
    return { init, next, fairness, others };
  }
}
