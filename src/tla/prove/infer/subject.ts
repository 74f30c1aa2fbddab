/** The module and the claims that an inference is about. */
import { existsSync } from 'node:fs';
import { withinStack } from '../../model/spec.js';
import { readSource } from '../../modules/files.js';
import { Source, TlaError } from '../../syntax/source.js';
import type { TlaProofOptions } from '../api.js';
import { type Claim, LoadedClaim, termsOf } from '../claim.js';
import { generalProblemOf } from '../kinds/open.js';
import { resetExpressions } from '../logic/expr.js';
import type { Shapes } from './model/constants.js';
import { ifDefined } from './model/expressions.js';
import type { Setting } from './model/setting.js';
import { World } from './model/world.js';
import { blockOf, type Edit, edited, insertionIn, removalIn } from './module-text.js';
import { type Definition, Wording } from './wording.js';

/** The options of a proof that inference passes on. */
export type ProofOptions = Omit<TlaProofOptions, 'refines' | 'liveness' | 'safetyOnly' | 'text' | 'all' | 'onProgress'>;

/** A flag's formula as conjuncts. Its text stays, because spaces matter in a string and in a bulleted list. */
const conjunctsIn = (formula: string): string[] => {
  if (/^\s*\w+(\s*\/\\\s*\w+)*\s*$/.test(formula)) return formula.split('/\\').map((name) => name.trim());
  return [/\n|\\\*/.test(formula) ? `(\n${formula}\n)` : `(${formula.trim()})`];
};

export class Subject {
  /** The text of the file. */
  readonly original: Source;
  /** The same without the lemmas of an earlier run, unless something uses them. */
  readonly source: Source;
  readonly options: ProofOptions;
  /** Its constants have no values. */
  readonly claim: Claim;
  readonly wording: Wording;
  /** The `.cfg` file beside the module. */
  readonly config: Source | undefined;
  readonly #removal: readonly Edit[];
  #shapes: Shapes | undefined;

  /** Throws a `TlaError`. */
  constructor(path: string, options: ProofOptions) {
    this.options = options;
    this.original = readSource(path);
    const removal = removalIn(this.original.text);
    const without = removal && new Source(path, edited(this.original.text, removal));
    const isRemovable = without !== undefined && ifDefined(() => this.#load(without)) !== undefined;
    this.source = isRemovable ? without : this.original;
    this.#removal = isRemovable && removal ? [removal] : [];
    // An author who adds a lemma with --invariant must not get a proof that leaves out the property.
    if (options.safety === undefined && this.#omits('Safety')) this.options = { ...options, safety: 'Safety' };
    this.claim = this.#loadWithAdvice();
    this.wording = new Wording(this.claim.modules.scope);
    const configPath = `${path.replace(/\.tla$/i, '')}.cfg`;
    this.config = existsSync(configPath) ? readSource(configPath) : undefined;
  }

  /** Throws a `TlaError`, or a `Refusal` for a module that the prover does not support. */
  worldOf(setting: Setting): World {
    this.#shapes ??= this.#findShapes();
    const world = new World(this.#load(this.source), this.#shapes, setting);
    if (world.initial.length > 0 || setting.config !== undefined) return world;
    return new World(this.#load(this.source), this.#shapes, { ...setting, allowsLargeNumbers: true });
  }

  /** The TLA+ to add to the module. Its last line defines the invariant. */
  linesOf(definitions: readonly Definition[]): string[] {
    const { invariant, safety } = this.options;
    const given = [invariant, safety ?? []].flat().flatMap(conjunctsIn);
    const conjuncts = [...new Set(given), ...definitions.map(({ name }) => name)];
    return [
      ...definitions.map(({ name, body }) => `${name} == ${body}`),
      `${this.wording.invariantName} == ${conjuncts.join(' /\\ ')}`,
    ];
  }

  /** What makes the file contain these lines. They replace earlier lemmas in place, because a theorem may follow. */
  editsFor(lines: readonly string[]): Edit[] {
    const { path, text } = this.original;
    const replacement = this.#removal.map((removal) => ({ ...removal, text: blockOf(lines) }));
    const fits = (edit: Edit): boolean =>
      ifDefined(() => this.#load(new Source(path, edited(text, edit)), { invariant: this.wording.invariantName })) !==
      undefined;
    return replacement.some(fits) ? replacement : [...this.#removal, insertionIn(this.source, lines)];
  }

  #load(source: Source, flags: Partial<ProofOptions> = {}): Claim {
    return withinStack(() => new LoadedClaim(source, { ...this.options, ...flags }));
  }

  /** Whether the module defines this name, and it is no part of the invariant. Throws if it is no valid property. */
  #omits(name: string): boolean {
    if (this.#load(this.source, { invariant: 'TRUE' }).modules.scope.lookUp(name) === undefined) return false;
    this.#checkProperty(name);
    // A mistake in the invariant is reported later, with advice.
    const { invariant = [], safety = [] } = ifDefined(() => this.#load(this.source, { safety: name })) ?? {};
    return termsOf(safety).some((term) => !termsOf(invariant).includes(term));
  }

  #checkProperty(name: string): void {
    try {
      this.#load(this.source, { invariant: 'TRUE', safety: name });
    } catch (error) {
      if (!(error instanceof TlaError)) throw error;
      throw new TlaError(
        undefined,
        `the module's ${name} cannot be proved as its safety property. Name a state predicate with --safety, such as the P of []P, or pass --safety TRUE to leave it out.\n${error.message}`,
      );
    }
  }

  #loadWithAdvice(): Claim {
    const { invariant, safety } = this.options;
    const { modules, files } = this.#load(this.source, { invariant: 'TRUE', safety: undefined });
    const lacks = (name: string | undefined): boolean =>
      name !== 'TRUE' && /^\w+$/.test(name ?? '') && modules.scope.lookUp(name ?? '') === undefined;
    if (lacks(invariant))
      throw new TlaError(
        files.root.name.span,
        `the module defines no type invariant ${invariant}; define one that gives each variable its set, as in "x \\in Nat /\\ y \\subseteq Nodes", and name it with --invariant`,
      );
    if (lacks(safety))
      throw new TlaError(
        files.root.name.span,
        `the module does not define ${safety}; name its safety property with --safety`,
      );
    return this.#load(this.source);
  }

  #findShapes(): Shapes {
    try {
      const { shapes } = withinStack(() => generalProblemOf(this.#load(this.source)));
      return new Map(Array.from(shapes, ([{ name }, shape]) => [name, shape]));
    } finally {
      resetExpressions();
    }
  }
}
