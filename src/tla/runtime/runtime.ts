/** What the operators of one loaded spec share. */

import { placeOf, type Span } from '../syntax/source.js';
import type { Atoms } from '../values/atoms.js';
import type { Value } from '../values/value.js';
import { type InputOptions, Inputs } from './inputs.js';
import { Registers } from './registers.js';

/** The user's choices that operators depend on. */
export interface RuntimeOptions extends InputOptions {
  /** Receives the output of `Print` and `PrintT`, which is dropped by default. */
  readonly print?: ((line: string) => void) | undefined;
  /** The seed of `RandomElement` and its relatives; 1 by default. */
  readonly seed?: number | undefined;
  /**
   * For values from a program, which has no model values: collections may mix kinds, and only variables cannot be
   * hidden.
   */
  readonly isLenient?: boolean | undefined;
}

export interface Runtime {
  readonly atoms: Atoms;
  readonly isStrict: boolean;
  readonly inputs: Inputs;
  readonly registers: Registers;
  print: (line: string) => void;
  /** Reports a likely mistake, unless one was already reported at this place. */
  readonly warn: (span: Span, sentence: () => string) => void;
  /**
   * Random draws follow from these three, so that an evaluation can be repeated. Each evaluation resets the last two.
   */
  seed: number;
  state: readonly Value[];
  draws: number;
}

/** Without the spec's `directory`, only the files that the options name can be read. */
export const newRuntime = (atoms: Atoms, options: RuntimeOptions = {}, directory?: string): Runtime => {
  const warned = new Set<Span>();
  return {
    atoms,
    isStrict: options.isLenient !== true,
    inputs: new Inputs(atoms, options, directory),
    registers: new Registers(),
    print: options.print ?? (() => undefined),
    warn: (span, sentence) => {
      if (!warned.has(span)) options.warn?.(`${placeOf(span)}: ${sentence()}`);
      warned.add(span);
    },
    seed: options.seed ?? 1,
    state: [],
    draws: 0,
  };
};

/** Runs `work` without the output of `Print`, because it repeats an evaluation. */
export const silently = <T>(runtime: Runtime, work: () => T): T => {
  const { print } = runtime;
  runtime.print = () => undefined;
  try {
    return work();
  } finally {
    runtime.print = print;
  }
};
