/** The larger stack of screened requests, on the main thread of a process. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';

const module = new URL('../../dist/src/protocol/purity/call-stack.js', import.meta.url);

const program = `import { withMoreStack } from '${module}';
const depth = () => { try { return 1 + depth(); } catch { gc(); return 0; } };
depth();
console.log(JSON.stringify([depth(), withMoreStack(depth), withMoreStack(() => withMoreStack(depth)), depth()]));`;

/** The depths in, twice in, and after `withMoreStack`, relative to the depth before it. */
const depthsUnder = (stackKibibytes: number): readonly number[] => {
  const node = [process.execPath, '--no-opt', '--no-maglev', '--expose-gc', '--input-type=module', '-e', program];
  const output = execFileSync('sh', ['-c', `ulimit -s ${stackKibibytes} && exec "$@"`, 'sh', ...node]);
  const [before, ...later] = JSON.parse(String(output)) as [number, ...number[]];
  return later.map((depth) => Number((depth / before).toFixed(2)));
};

it.runIf(process.platform === 'linux')("grows for one call, unless the thread's own stack is too small", () => {
  expect(depthsUnder(8192)).toEqual([1.75, 1.75, 1]);
  expect(depthsUnder(1536)).toEqual([1, 1, 1]);
});
