/** Loads the optional package `z3-solver` into this process, because the interpreter needs synchronous answers. */
import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { UsageError } from '../../platform/outcome.js';

interface Z3Module {
  readonly Z3: { mk_config(): number; mk_context(config: number): number; del_context(context: number): void };
  readonly em: { ccall(name: string, result: 'string', types: readonly string[], args: readonly unknown[]): string };
}

/** One context of Z3. */
export interface Z3 {
  /** The output for whole SMT-LIB commands. */
  send(commands: string): string;
  close(): void;
  /** In the place of `close`, after a call was interrupted. The next proof then loads a new copy of Z3. */
  abandon(): void;
}

let loaded: Promise<Z3Module> | undefined;

const libraryPath = (): string => {
  try {
    return createRequire(import.meta.url).resolve('z3-solver');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    throw new UsageError('The solver is not installed. Run "npm install --save-dev --save-exact z3-solver@5.5.0".');
  }
};

const load = (): Promise<Z3Module> => {
  const library = libraryPath();
  // By default, V8 spends as long on optimizing Z3 as a short proof spends on running it.
  setFlagsFromString('--wasm-tiering-budget=100000000');
  return (createRequire(import.meta.url)(library) as { init(): Promise<Z3Module> }).init();
};

/** Throws a `UsageError` if the package is not installed. */
export const openZ3 = async (): Promise<Z3> => {
  loaded ??= load();
  const { Z3, em } = await loaded;
  const context = Z3.mk_context(Z3.mk_config());
  return {
    send: (commands) => em.ccall('Z3_eval_smtlib2_string', 'string', ['number', 'string'], [context, commands]).trim(),
    close: () => Z3.del_context(context),
    abandon: () => {
      loaded = undefined;
    },
  };
};
