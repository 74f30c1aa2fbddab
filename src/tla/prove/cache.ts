/**
 * Keeps proved goals between runs. An entry says how a goal was proved, and has the digests of the scripts that were
 * `unsat`. A later run builds those scripts again, from its own module, and accepts only the same text for the same
 * solver. Everything else in an entry is a hint, so a change of the module, a flag or the prover cannot make it prove
 * a false goal.
 */
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import { isSystemError } from '../../host/disk.js';
import type { Expr } from './logic/expr.js';
import { print } from './logic/smt.js';
import type { Answer } from './solver/solver.js';
import { byCases } from './strategy/cases.js';
import type { Proof, Queries } from './strategy/queries.js';

/** A line of the file for a proved goal. Its `scripts` are digests. */
interface Entry extends Proof {
  readonly goal: string;
  /** The `Held` of its run. With it, a goal stays proved after the invariant has gained a lemma. */
  readonly held: string;
}

/** A line of the file that lists what an invariant said, as a digest of each formula. */
interface Held {
  readonly id: string;
  readonly formulas: readonly string[];
}

/** A larger file is discarded, because it has mostly proofs of old versions of the module. */
const fileBytesMax = 32 << 20;

/** An edit that is taken back finds its earlier proofs among these. */
const entriesPerGoalMax = 4;

/** Numbers the generated names by their first use. That is one-to-one, and unaffected by edits elsewhere. */
const renumbered = (text: string): string => {
  const numbers = new Map<string, number>();
  return text.replace(/(~|[( ]v|[( ]set)(\d+)/g, (_, prefix: string, digits: string) => {
    const name = `${prefix.replace(/^[( ]/, '')}${digits}`;
    if (!numbers.has(name)) numbers.set(name, numbers.size);
    return `${prefix}${numbers.get(name)}`;
  });
};

const digestOf = (text: string): string => createHash('sha256').update(text).digest('base64url');

const hintOf = (text: string): string => digestOf(text).slice(0, 12);

const isStrings = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((item) => typeof item === 'string');

/** A line may be torn, if a run was killed. */
const parsed = (line: string): Partial<Entry & Held> => {
  try {
    return Object(JSON.parse(line));
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
};

/** A cache only saves time, so a proof goes on if its directory cannot be used. */
const ifPossible = (useFile: () => void): void => {
  try {
    useFile();
  } catch (error) {
    if (!isSystemError(error)) throw error;
  }
};

/** The proved goals of one module. Each is appended at once, so an interrupted run keeps its progress. */
export class ProofCache {
  /** The number of goals that `recall` has proved. */
  hits = 0;
  readonly #directory: string;
  readonly #file: string;
  readonly #solver: string;
  readonly #entries = new Map<string, readonly Entry[]>();
  readonly #held = new Map<string, readonly string[]>();
  readonly #hints = new WeakMap<readonly Expr[], ReadonlyMap<string, Expr>>();

  /** `solver` identifies the solver, whose answers count for no other. */
  constructor(directory: string, modulePath: string, solver: string) {
    this.#directory = directory;
    this.#file = join(directory, `${basename(modulePath, '.tla')}.jsonl`);
    this.#solver = solver;
    ifPossible(() => {
      if (statSync(this.#file).size > fileBytesMax) rmSync(this.#file);
      else for (const line of readFileSync(this.#file, 'utf8').split('\n')) this.#add(parsed(line));
    });
  }

  /** The earlier proof of the goal, if it still applies. */
  async recall(queries: Queries): Promise<Proof | undefined> {
    const current = this.#hintsOf(queries);
    for (const entry of this.#entries.get(this.#keyOf(queries)) ?? []) {
      const { method, by, scripts } = entry;
      const check = async (script: string): Promise<Answer> =>
        scripts.includes(this.#digestOf(script)) ? 'unsat' : 'unknown';
      const held = (this.#held.get(entry.held) ?? []).flatMap((hint) => current.get(hint) ?? []);
      const restricted = queries.restricted(held, { check });
      const uses = by && queries.context.problem.claim.invariant.filter(({ name }) => by.includes(name));
      const again = uses ? restricted.naming(uses) : restricted;
      const holds =
        'cases' in method
          ? (await byCases(again, method.cases)).proof !== undefined
          : (await again.ask(method, 0)).answer === 'unsat';
      if (!holds) continue;
      this.hits++;
      // If the author has written the `By` meanwhile, it need not be printed again.
      const isWritten = queries.obligation.conjunct.uses?.map(({ name }) => name).join() === by?.join();
      return isWritten ? { method, scripts } : entry;
    }
    return undefined;
  }

  /** Stores a proof of the goal. */
  keep(queries: Queries, proof: Proof): void {
    const formulas = [...this.#hintsOf(queries).keys()];
    const id = hintOf(formulas.join());
    const scripts = proof.scripts.map((script) => this.#digestOf(script));
    const entry: Entry = { ...proof, scripts, goal: this.#keyOf(queries), held: id };
    const lines = this.#held.has(id) ? [entry] : [{ id, formulas }, entry];
    this.#held.set(id, formulas);
    ifPossible(() => {
      mkdirSync(this.#directory, { recursive: true });
      this.#hideFromGit();
      appendFileSync(this.#file, lines.map((line) => `\n${JSON.stringify(line)}`).join(''));
    });
  }

  /** Whoever can change a shared cache can forge a proof. `--cache` may name a directory that has other files too. */
  #hideFromGit(): void {
    const path = join(this.#directory, '.gitignore');
    const pattern = `*${extname(this.#file)}`;
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split(/\r?\n/) : undefined;
    if (lines === undefined) writeFileSync(path, `.gitignore\n${pattern}\n`);
    else if (!lines.includes(pattern)) appendFileSync(path, `\n${pattern}\n`);
  }

  #add({ id, formulas, goal, held, method, by, scripts }: Partial<Entry & Held>): void {
    if (id !== undefined && isStrings(formulas)) this.#held.set(id, formulas);
    if (goal === undefined || held === undefined || typeof method !== 'object' || method === null) return;
    if (!isStrings(scripts) || !isStrings(by ?? [])) return;
    const earlier = (this.#entries.get(goal) ?? []).slice(0, entriesPerGoalMax - 1);
    this.#entries.set(goal, [{ goal, held, method, by, scripts }, ...earlier]);
  }

  #digestOf(script: string): string {
    return digestOf(`${this.#solver}\n${renumbered(script)}`);
  }

  #keyOf({ obligation, goal, target }: Queries): string {
    const { start, guards } = goal.situation;
    // Without a step, the guards are the whole invariant.
    const formulas = [...(start === undefined ? [] : guards), target];
    return hintOf(renumbered([obligation.action, ...formulas.map((f) => print(f))].join('\n')));
  }

  #hintsOf({ goal: { situation } }: Queries): ReadonlyMap<string, Expr> {
    const hints = this.#hints.get(situation.held) ?? new Map(situation.held.map((f) => [hintOf(print(f)), f]));
    this.#hints.set(situation.held, hints);
    return hints;
  }
}
