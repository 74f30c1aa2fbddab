/** The module and the claims that an inference is about. */
import { existsSync } from 'node:fs';
import { withinStack } from '../../model/spec.js';
import { readSource } from '../../modules/files.js';
import { Source, TlaError } from '../../syntax/source.js';
import type { TlaProofOptions } from '../api.js';
import { type Claim, LoadedClaim } from '../claim.js';
import { generalProblemOf } from '../kinds/open.js';
import { resetExpressions } from '../logic/expr.js';
import type { Shapes } from './model/constants.js';
import { ifDefined } from './model/expressions.js';
import type { Setting } from './model/setting.js';
import { World } from './model/world.js';
import { type Edit, edited, insertionIn, removalIn } from './module-text.js';
import { type Definition, Wording } from './wording.js';

/** The options of a proof that inference passes on. */
export type ProofOptions = Omit<TlaProofOptions, 'refines' | 'liveness' | 'safetyOnly' | 'text' | 'all' | 'onProgress'>;

const isCompound = (expression: string): boolean => !/^\s*\w+(\s*\/\\\s*\w+)*\s*$/.test(expression);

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
    this.claim = this.#loadWithAdvice();
    this.wording = new Wording(this.claim.modules.scope);
    const configPath = `${path.replace(/\.tla$/i, '')}.cfg`;
    this.config = existsSync(configPath) ? readSource(configPath) : undefined;
  }

  /** Throws a `TlaError`, or a `Refusal` for a module that the prover does not support. */
  worldOf(setting: Setting): World {
    this.#shapes ??= this.#findShapes();
    return new World(this.#load(this.source), this.#shapes, setting);
  }

  /** The TLA+ to add to the module. Its last line defines the invariant. */
  linesOf(definitions: readonly Definition[]): string[] {
    const { invariant, safety } = this.options;
    const given = [invariant, safety ?? []]
      .flat()
      .map((one) => (isCompound(one) ? `(${one})` : one).replace(/\s+/g, ' '));
    const conjuncts = [...new Set(given), ...definitions.map(({ name }) => name)];
    return [
      ...definitions.map(({ name, body }) => `${name} == ${body}`),
      `${this.wording.invariantName} == ${conjuncts.join(' /\\ ')}`,
    ];
  }

  /** What makes the file contain these lines. */
  editsFor(lines: readonly string[]): Edit[] {
    return [...this.#removal, insertionIn(this.source, lines)];
  }

  #load(source: Source): Claim {
    return withinStack(() => new LoadedClaim(source, this.options));
  }

  #loadWithAdvice(): Claim {
    const { invariant, safety } = this.options;
    const { modules, files } = withinStack(
      () => new LoadedClaim(this.source, { ...this.options, invariant: 'TRUE', safety: undefined }),
    );
    const lacks = (name: string | undefined): boolean =>
      /^\w+$/.test(name ?? '') && modules.scope.lookUp(name ?? '') === undefined;
    if (invariant !== 'TRUE' && lacks(invariant))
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
