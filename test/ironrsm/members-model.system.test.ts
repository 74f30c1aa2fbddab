/** One change of members, in every order in which replicas may act. */
import { expect, it } from 'vitest';
import { explore } from '../../src/checks/explorer/index.js';
import { membersModel } from '../../systems/ironrsm/checks/models/members.js';
import { expectGood } from '../checks/explorer/good-exploration.js';

it('each operation gets one value across a reconfiguration, in every state with one ballot and two operations', async () => {
  const result = await explore(membersModel(1, 2));
  expectGood(result);
  expect(result.distinct).toBeGreaterThan(1000);
});
