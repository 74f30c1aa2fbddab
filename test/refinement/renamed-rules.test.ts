/** Files and flags that name a rule in its former wording. Saved counterexamples are in test/upgrade. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { steered } from '../../src/checks/simulator/steered.js';
import { Random } from '../../src/platform/random.js';
import { currentWording, isSameRule, renamedRules, ruleIncludes } from '../../src/refinement/renamed-rules.js';
import { lock } from '../../systems/lock/system.js';
import { lockServ } from '../../systems/lockserv/system.js';

it('each former wording names one current rule', () => {
  for (const [former, current] of renamedRules) {
    expect([currentWording(former), currentWording(current)]).toEqual([current, current]);
    expect(ruleIncludes(`${current}, by change`, former.slice(2))).toBe(true);
  }
  expect(new Set(renamedRules.values()).size).toBe(renamedRules.size);
  expect(isSameRule('ToldIsTold', 'ExpiriesHaveKeys')).toBe(false);
  expect(ruleIncludes('ExpiriesHaveKeys', 'ToldIsTold')).toBe(false);
});

it('a plant can leave out an invariant by its former name', async () => {
  const system = await lock.simulated();
  const { constants } = system.draw(new Random(1), { nodes: 3 });
  const without = steered(system, {
    withoutInvariants: ['a locked names an epoch in which its source was the holder'],
  });
  expect(without.model(constants).invariants).toHaveLength(system.model(constants).invariants.length - 1);
});

it("a scenario with a check's code still matches, unless the code is wrong", async () => {
  const current = readFileSync(new URL('../../systems/lockserv/scenarios/repeated.txt', import.meta.url), 'utf8');
  const withCode = (code: string): string => current.replace('VIOLATION (invariant)', `VIOLATION ${code}`);
  expect(await lockServ.scenario(withCode('INV'))).toBe(withCode('INV'));
  expect(await lockServ.scenario(withCode('RC'))).toBe(current);
});
