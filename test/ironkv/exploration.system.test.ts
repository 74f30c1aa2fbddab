/** IronKV within small bounds: the protocol and host code, and what their explorations must notice. */
import { describe, expect, it } from 'vitest';
import { explore } from '../../src/checks/explorer/index.js';
import { ageModel } from '../../systems/ironkv/checks/models/age.js';
import { ironkvHosts } from '../../systems/ironkv/checks/models/hosts.js';
import { ironkvExploration } from '../../systems/ironkv/checks/models/moves.js';
import { ironkvSessions } from '../../systems/ironkv/checks/models/sessions.js';
import { KvHost } from '../../systems/ironkv/host/host.js';
import { ironkvDefinition } from '../../systems/ironkv/refinement/host.js';
import { expectGood } from '../checks/explorer/good-exploration.js';

describe('IronKV within bounds', () => {
  it('keeps every invariant and refines one table in all states with one write', async () => {
    const result = await explore(ironkvExploration(1, 0));
    expectGood(result);
    expect(result).toMatchObject({ distinct: 544, generated: 5_917, depth: 20 });
  });
});

describe('sessions of IronKV within bounds', () => {
  it('are announced, expire and keep their order with two ordered requests, a move and a session', async () => {
    const result = await explore(ironkvSessions(2, 1, 1));
    expectGood(result);
    expect(result).toMatchObject({ distinct: 504, generated: 3_641, cut: 80 });
  });
});

describe('a write to a key of IronKV that moves', () => {
  it('never takes effect after a request that was sent after it timed out', async () => {
    const result = await explore(ageModel(2, 5));
    expectGood(result);
    expect(result).toMatchObject({ distinct: 23_085, generated: 151_092 });
  });
});

/** It keeps what it handed over for itself. */
class GreedyHost extends KvHost {
  override next(io: Parameters<KvHost['next']>[0]): void {
    const before = new Map(this.table);
    super.next(io);
    for (const [key, value] of before)
      if (!this.table.has(key)) (this.table as unknown as Map<string, Uint8Array>).set(key, value);
  }
}

describe("IronKV's host code in the model checker", () => {
  it('refines the protocol in all delivery orders, with one write and seven steps per host', async () => {
    const result = await explore(ironkvHosts(1, 7));
    expectGood(result);
    expect(result).toMatchObject({ distinct: 410 });
  });

  it('is stopped by its judge at the first step that the protocol does not allow', async () => {
    const createHost: typeof ironkvDefinition.createHost = (constants, me) => new GreedyHost(constants, me);
    const { found, complete } = await explore(ironkvHosts(1, 4, { ...ironkvDefinition, createHost }));
    expect(complete).toBe(false);
    expect(found).toMatchObject([{ code: 'STATE_MISMATCH' }]);
    // A write is executed, and its key moves away.
    expect(found[0]?.trace).toHaveLength(3);
  });
});
