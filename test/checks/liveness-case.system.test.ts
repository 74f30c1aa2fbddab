/** The refinement suite does not pass a system whose `eventually` it has not checked. */
import { expect, it } from 'vitest';
import { type SuiteCase, type SuiteOptions, suiteOf } from '../../src/checks/suite/suite.js';
import { greeter } from './episodes/timed-systems.js';

const caseOf = async (liveUnder: readonly string[], options: SuiteOptions): Promise<SuiteCase | undefined> => {
  const system = await greeter(100, { liveUnder }).simulated();
  const { cases } = suiteOf(system, { runs: 0, steps: 100, lightRuns: 3, ...options });
  return cases.find(({ name }) => name.includes('"eventually"'));
};

it('fails with an empty liveUnder, unless safetyOnly is set', async () => {
  await expect((await caseOf([], {}))?.run()).rejects.toThrow(/acquainted.*liveUnder.*safetyOnly/);
  expect(await caseOf([], { safetyOnly: true })).toBeUndefined();
});

it('passes only if some run required progress', async () => {
  await expect((await caseOf(['busy'], { seed: 2, lightRuns: 2 }))?.run()).rejects.toThrow('none of 2 runs');
  await expect((await caseOf(['busy'], { seed: 2 }))?.run()).resolves.toBeUndefined();
});
