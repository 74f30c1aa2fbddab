/** The lock as a user's module, with code of the test around each run. */
import type { Bench } from '../command-line.js';

/** JavaScript to put into the module. It can use `fs` and the run's `seed`. */
export interface Wrapping {
  readonly beforeRun?: string;
  /** It can also use `result`. */
  readonly afterRun?: string;
  /** The self-tests cost more than all other runs of a small campaign, so by default they pass without running. */
  readonly selfTests?: 'real' | 'passing' | 'failing';
}

/** Writes the module, and returns its path. */
export const wrappedLock = (bench: Bench, name: string, wrapping: Wrapping = {}): string => {
  const { beforeRun = '', afterRun = '', selfTests = 'passing' } = wrapping;
  const silent = JSON.stringify(selfTests === 'failing' ? ['A bug was planted, but nothing was reported.'] : []);
  const tryCanaries = selfTests === 'real' ? '' : `tryCanaries: async () => ({ silent: ${silent}, untried: [] }),`;
  return bench.file(
    name,
    `import fs from 'node:fs';
import { lock } from '${new URL('../../../dist/systems/lock/system.js', import.meta.url).href}';
const simulation = async (...args) => {
  const real = await lock.simulation(...args);
  const run = async (options) => {
    const { seed } = options;
    ${beforeRun};
    const result = await real.run(options);
    ${afterRun};
    return result;
  };
  return { ...real, run, ${tryCanaries} };
};
const bound = (value) => (typeof value === 'function' ? value.bind(lock) : value);
export default new Proxy(lock, { get: (_, key) => (key === 'simulation' ? simulation : bound(lock[key])) });
`,
  );
};
