/** Every state of a cluster's birth within bounds; that the model leaves nothing out is in model.campaign.test.ts. */
import { expect, test } from 'vitest';
import { bootstrapModel } from '../../src/checks/bootstrap/model.js';
import { explore } from '../../src/checks/explorer/index.js';
import { expectGood } from '../checks/explorer/good-exploration.js';

test('a cluster of three bootstraps once, and again only if no member retains its state', async () => {
  const result = await explore(bootstrapModel(3, 2));
  expectGood(result);
  expect(result).toMatchObject({ distinct: 2_094, generated: 16_974, cut: 2_475 });
});
