/**
 * Finds functions that V8 compiles again and again. Such a function runs unoptimized and keeps a compiler thread busy,
 * which a rate shows only as noise. Deoptimizations alone are harmless if V8 keeps the compiled code.
 */
import type { NodeProcess } from '../../src/tools/processes/node-process.js';

/**
 * The option that makes a node print each deoptimization to its log, with the ID of the compilation that it leaves.
 * `--trace-opt` would slow the first seconds of a node, with twenty writes for each of its compilations.
 */
export const tracing = { execArgv: ['--trace-deopt'] } as const;

/** A function that has settled needs a few, as its types become known. */
const compilationsMax = 100;

/** The address of the shared function info separates functions that have the same name, or none. */
const bailout = /\[bailout .*? deoptimizing \S+ <JSFunction (.*?\(sfi = \w+\))>.*? opt id (\d+)/g;

/** One sentence for each function that has too many compilations in the output of `--trace-deopt`. */
const recompilationLoops = (output: string): readonly string[] =>
  [...Map.groupBy(output.matchAll(bailout), ([, label = '']) => label)].flatMap(([label, bailouts]) => {
    const count = new Set(bailouts.map(([, , id]) => id)).size;
    const name = label.replace(/ ?\(sfi.*/, '') || 'An anonymous function';
    return count > compilationsMax ? [`${name} was compiled ${count} times`] : [];
  });

/** Throws if a node that was started with `tracing` has such a function. */
export const assertNoRecompilationLoop = (nodes: readonly Pick<NodeProcess, 'id' | 'logTail'>[]): void => {
  const loops = nodes.flatMap((node) =>
    recompilationLoops(node.logTail(Infinity)).map((loop) => `${loop} on ${node.id}`),
  );
  if (loops.length > 0)
    throw new Error(`${loops.join('; ')}. The limit is ${compilationsMax}; src/platform/field.ts describes one cause`);
};
