import { expect, it } from 'vitest';
import { explore } from '../../src/checks/index.js';
import { wormspace } from '../../systems/wormspace/system.js';
import { campaignOnly } from '../campaign-size.js';

it.each([
  ['wormspace', 2],
  ['tokens', 2],
  ['trim', 2],
  ['listen', 2],
  ...campaignOnly(['wormspace', 3], ['tokens', 3], ['trim', 3], ['chain', 2]),
] as const)('the model %s is linearizable with %i calls', async (name, calls) => {
  const model = await wormspace.explorations[name]?.make(3, calls, 1);
  expect(await explore(model as NonNullable<typeof model>)).toMatchObject({ complete: true, found: [] });
});
