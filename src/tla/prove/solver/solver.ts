/** Asks Z3 or cvc5. Limits count the solver's own steps, so that load does not change a result. */
import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { TlaProofOptions } from '../api.js';
import { Refusal } from '../refusal.js';
import { SolverFailure, SolverMissing, SolverProcess } from './process.js';

/** A solver's verdict on a script. */
export type Answer = 'sat' | 'unsat' | 'unknown';

/** How to run one query. */
export interface Query {
  /** Names the query's file in a dump. */
  readonly label: string;
  /** The resource limit at an effort of 1, in millions of Z3's units. */
  readonly budget: number;
  readonly seed?: number;
  /** Whether quantifiers are also instantiated by matching terms, and not only from candidate models. */
  readonly matches?: boolean;
}

/** An S-expression in the solver's output. */
export type Tree = string | readonly Tree[];

const parseTrees = (output: string): readonly Tree[] => {
  const stack: Tree[][] = [[]];
  for (const [token] of output.matchAll(/[()]|[^\s()]+/g)) {
    if (token === '(') stack.push([]);
    else {
      const tree = token === ')' ? (stack.pop() ?? []) : token;
      stack.at(-1)?.push(tree);
    }
  }
  return stack[0] ?? [];
};

let packaged: SolverProcess | undefined;

const packagedLibrary = (): string => {
  try {
    return createRequire(import.meta.url).resolve('z3-solver');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    throw new SolverMissing(
      'the solver is not installed; run "npm install --save-dev --save-exact z3-solver@5.5.0", or name an installed z3 or cvc5 with --solver',
    );
  }
};

const packagedZ3 = (): SolverProcess => {
  const library = packagedLibrary();
  const main = fileURLToPath(new URL('./z3-main.js', import.meta.url));
  // By default, V8 spends as long on optimizing Z3 as a short proof spends on running it.
  packaged ??= new SolverProcess(process.execPath, ['--wasm-tiering-budget=100000000', main, library]);
  return packaged;
};

/** Some parts of a solver do not count their steps. This generous limit ends a query that is stuck in one. */
const backstopMs = (budget: number): number => 60_000 + 30_000 * budget;

/** The solver of one proof. Its methods reject with a `SolverFailure`. */
export class Solver {
  readonly #options: TlaProofOptions;
  readonly #process: SolverProcess;
  readonly #isCvc: boolean;
  readonly #endMs: number;
  #queries = 0;

  constructor(options: TlaProofOptions) {
    const { solver, timeLimitMs = Number.POSITIVE_INFINITY } = options;
    if (solver === '') throw new SolverMissing('the name of the solver is empty; name z3 or cvc5');
    this.#options = options;
    this.#endMs = performance.now() + timeLimitMs;
    this.#isCvc = basename(solver ?? '').includes('cvc');
    this.#process =
      solver === undefined ? packagedZ3() : new SolverProcess(solver, this.#isCvc ? ['--lang=smt2', '-i'] : ['-in']);
  }

  /** Differs for another solver, and after the solver has been replaced. */
  identity(): string {
    const command = this.#options.solver ?? packagedLibrary();
    const directories = basename(command) === command ? (process.env.PATH ?? '').split(delimiter) : ['.'];
    const files = directories.flatMap((directory) => {
      const path = resolve(directory, command);
      return existsSync(path) ? [[path, statSync(path).size, statSync(path).mtimeMs]] : [];
    });
    const version =
      this.#options.solver === undefined && createRequire(import.meta.url)('z3-solver/package.json').version;
    return JSON.stringify([command, version, files]);
  }

  /** Whether the assertions of `script` can hold. */
  async check(script: string, { label, budget, seed = 0, matches = false }: Query): Promise<Answer> {
    const scaled = budget * (this.#options.effort ?? 1);
    // Z3 hardly counts the work of building candidate models, so their number has a limit of its own.
    const rounds = Math.ceil(10 + 40 * Math.sqrt(scaled));
    const settings = this.#isCvc
      ? [
          'produce-models true',
          `${matches ? 'full-saturate-quant' : 'finite-model-find'} true`,
          `rlimit-per ${Math.ceil(scaled * 1e5)}`,
        ]
      : [`smt.random_seed ${seed}`, `smt.ematching ${matches}`, `smt.mbqi.max_iterations ${rounds}`, 'rlimit 0'];
    // Z3's limit is set last, so that it cannot interrupt an assertion.
    const body = this.#isCvc
      ? ['(set-logic ALL)', script, '(check-sat)']
      : [script, `(set-option :rlimit ${Math.ceil(scaled * 1e6)})`, '(check-sat-using smt)'];
    const commands = [...settings.map((setting) => `(set-option :${setting})`), ...body].join('\n');
    this.#dump(label, commands);
    const answer = await this.#send(`(reset)\n${commands}`, backstopMs(scaled));
    // Z3 goes on after a command that it cannot read, so only a verdict without any other output counts.
    if (answer === 'sat' || answer === 'unsat' || answer === 'unknown') return answer;
    if (/resource limit|canceled/.test(answer)) return 'unknown';
    throw new SolverFailure(
      `the solver printed ${JSON.stringify(answer.slice(0, 300))}; expected sat, unsat or unknown`,
    );
  }

  /** The values of `terms` in the model of the last query, which was `sat`. */
  async valuesOf(terms: readonly string[]): Promise<Tree[]> {
    if (terms.length === 0) return [];
    const unlimited = this.#isCvc ? '' : '(set-option :rlimit 0)';
    const output = await this.#send(`${unlimited}(get-value (${terms.join(' ')}))`, backstopMs(0));
    const [pairs = ''] = parseTrees(output);
    if (typeof pairs === 'string' || pairs.length !== terms.length || pairs[0] === 'error')
      throw new SolverFailure(`the solver printed ${JSON.stringify(output.slice(0, 300))}; expected a model`);
    return pairs.map((pair) => pair[1] ?? '');
  }

  /** Ends an installed solver. The packaged one is slow to start, so it stays for the next proof. */
  close(): void {
    if (this.#process !== packaged) this.#process.stop();
  }

  async #send(commands: string, timeoutMs: number): Promise<string> {
    const leftMs = this.#endMs - performance.now();
    const output = leftMs > 0 ? await this.#process.send(commands, Math.min(leftMs, timeoutMs)) : undefined;
    if (output !== undefined) return output;
    throw new SolverFailure(
      leftMs <= timeoutMs
        ? 'the time limit was reached; raise --time-limit'
        : `the solver did not answer within ${Math.round(timeoutMs / 1000)} s; try another --solver`,
    );
  }

  #dump(label: string, commands: string): void {
    const { dump } = this.#options;
    if (dump === undefined) return;
    const name = `${String(++this.#queries).padStart(4, '0')}-${label.replace(/\W+/g, '-').slice(0, 100)}.smt2`;
    try {
      mkdirSync(dump, { recursive: true });
      writeFileSync(join(dump, name), `${commands}\n`);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      throw new Refusal(`the queries cannot be written to ${dump} (${code}); name another directory`);
    }
  }
}
