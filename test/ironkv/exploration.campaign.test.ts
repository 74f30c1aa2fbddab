/** IronKV within larger bounds: complete explorations of the protocol and of host code. */
import { describe, expect, it } from 'vitest';
import { explore } from '../../src/checks/explorer/index.js';
import { ironkvHosts } from '../../systems/ironkv/checks/models/hosts.js';
import { ironkvExploration } from '../../systems/ironkv/checks/models/moves.js';
import { ironkvSessions } from '../../systems/ironkv/checks/models/sessions.js';
import { expectGood } from '../checks/explorer/good-exploration.js';

describe('IronKV within bounds', () => {
  it.each([
    [1, 2, { distinct: 2_176, generated: 28_017 }],
    [2, 0, { distinct: 10_936, generated: 164_017, depth: 34 }],
  ])(
    'keeps every invariant and refines one table in all states with %i writes and %i invalid move commands',
    async (writes, refused, counts) => {
      const result = await explore(ironkvExploration(writes, refused));
      expectGood(result);
      expect(result).toMatchObject(counts);
    },
  );
});

describe('sessions of IronKV within bounds', () => {
  it.each([
    [2, 0, 2, { distinct: 1_712, generated: 11_377, cut: 208 }],
    [1, 1, 2, { distinct: 5_668, generated: 57_229, cut: 0 }],
  ])(
    'are announced, expire, travel and keep their order with %i ordered requests, %i moves and %i sessions',
    async (requests, moves, sessions, counts) => {
      const result = await explore(ironkvSessions(requests, moves, sessions));
      expectGood(result);
      expect(result).toMatchObject(counts);
    },
  );
});

describe("IronKV's host code in the model checker", () => {
  it('refines the protocol in all delivery orders, with two writes and five steps per host', async () => {
    const result = await explore(ironkvHosts(2, 5));
    expectGood(result);
    expect(result).toMatchObject({ distinct: 1_526, generated: 18_699, cut: 839 });
  });
});
