/**
 * Finds functions that V8 deoptimizes again and again. Such a function runs unoptimized and keeps a compiler thread
 * busy, which a rate shows only as noise.
 */
import type { NodeProcess } from '../../src/harness/processes/node-process.js';

/** The option that makes a node print each deoptimization to its log. */
export const tracing = { execArgv: ['--trace-deopt'] } as const;

/** A function that has settled needs a few, as its types become known. */
const deoptimizationsMax = 100;

/** One sentence for each function that the output of `--trace-deopt` shows too often. */
export const deoptimizationLoops = (output: string): readonly string[] => {
  const counts = new Map<string, number>();
  // The address of the shared function info separates functions that have the same name, or none.
  for (const [, label = ''] of output.matchAll(/\[bailout .*? deoptimizing \S+ <JSFunction (.*?\(sfi = \w+\))>/g))
    counts.set(label, (counts.get(label) ?? 0) + 1);
  return [...counts]
    .filter(([, count]) => count > deoptimizationsMax)
    .map(
      ([label, count]) => `${label.replace(/ ?\(sfi.*/, '') || 'An anonymous function'} was deoptimized ${count} times`,
    );
};

/** Throws if a node that was started with `tracing` has such a function. */
export const assertNoDeoptimizationLoop = (nodes: readonly Pick<NodeProcess, 'id' | 'logTail'>[]): void => {
  const loops = nodes.flatMap((node) =>
    deoptimizationLoops(node.logTail(Infinity)).map((loop) => `${loop} on ${node.id}`),
  );
  if (loops.length > 0)
    throw new Error(
      `${loops.join('; ')}. The limit is ${deoptimizationsMax}; src/platform/field.ts describes one cause`,
    );
};
