import { describe, expect, it } from 'vitest';
import { type EndPoint, endPoint } from '../../src/index.js';
import { variants } from '../../systems/wormtx/shared.js';
import { wormtx } from '../../systems/wormtx/system.js';
import { campaignOnly } from '../campaign-size.js';
import { Lockstep } from '../layers/lockstep.js';

type Variant = (typeof variants)[number];

const definition = await wormtx.definition();
const addressOf = (i: number): EndPoint => endPoint(`10.0.0.${i}:7000`);
const managers = [1, 2, 3].map(addressOf);
const nodes = ['manager', 'manager', 'manager', 'coordinator', 'server', 'server', 'server'].map((role, i) => ({
  id: String(i + 1),
  address: addressOf(i + 1),
  roles: [role],
}));
const changes = managers.map((_, store) => ({ store, account: 'a', amount: 1 }));

const client = endPoint('10.0.1.1:9000');

/** A cluster that has committed transaction 0, so that every node knows that the first segment is allocated. */
const warmCluster = (variant: Variant, registers: number) => {
  const parameters = { variant: variants.indexOf(variant), registers, voteTimeoutMs: 60 };
  const cluster = new Lockstep(definition, { nodes, application: undefined, parameters });
  const start = (tx: number): void => {
    cluster.deliver({ source: client, target: addressOf(1), message: { tag: 'begin', nonce: tx } });
    for (const target of managers.slice(0, variant === 'F' ? 3 : 1))
      cluster.deliver({ source: endPoint('10.0.1.1:9000'), target, message: { tag: 'commit', tx, changes } });
  };
  const decisions = (tx: number): readonly (boolean | null)[] =>
    managers
      .filter((node) => cluster.isAlive(node))
      .map((node) => cluster.stateOf(node).upper.txs.get(tx)?.commit ?? null);
  cluster.delaysUntil(() => cluster.stateOf(addressOf(1)).upper.allocated > 0);
  start(0);
  cluster.delaysUntil(() => !decisions(0).includes(null));
  expect(decisions(0)).toEqual([true, true, true]);
  return { cluster, start, decisions };
};

describe('WormTX', () => {
  it('takes 8, 6, 5, 4, 3 and 2 message delays on Paxos until every manager knows of a commit', () => {
    const delays = variants.map((variant) => {
      const { cluster, start, decisions } = warmCluster(variant, 0);
      start(1);
      return cluster.delaysUntil(() => decisions(1).every((commit) => commit === true));
    });
    expect(delays).toEqual([8, 6, 5, 4, 3, 2]);
  });

  it.each(variants)('aborts a number that was never begun in variant %s, whichever managers get it', (variant) => {
    for (const targets of [managers.slice(0, 1), managers.slice(1), managers.toReversed()]) {
      const { cluster, start, decisions } = warmCluster(variant, 0);
      const commit = (tx: number): void => {
        for (const target of targets)
          cluster.deliver({ source: client, target, message: { tag: 'commit', tx, changes } });
      };
      commit(2);
      cluster.delaysUntil(() => cluster.stateOf(addressOf(1)).upper.top === 3);
      // The first manager has skipped this number, which does not make it a begun one.
      commit(1);
      cluster.delaysUntil(() => ![...decisions(1), ...decisions(2)].includes(null));
      expect([...decisions(1), ...decisions(2)]).not.toContain(true);
      start(3);
      cluster.delaysUntil(() => !decisions(3).includes(null));
      expect(decisions(3)).toEqual([true, true, true]);
    }
  });

  describe.each(['paxos', ...campaignOnly('chain')])('on %s', (implementation) => {
    // In E and F the first manager plays the coordinator's part.
    it.each(variants)(
      'decides alike on all live managers, whichever packet the coordinator of %s dies at',
      (variant) => {
        const coordinator = addressOf(variant >= 'E' ? 1 : 4);
        const outcomes = new Set<boolean | null>();
        for (let packets = 0, hasDied = true; hasDied; packets++) {
          const { cluster, start, decisions } = warmCluster(variant, Number(implementation === 'chain'));
          cluster.killAfter(coordinator, packets);
          start(1);
          // A manager that dies before its first packet leaves the client to retry with another one.
          cluster.delaysUntil(() => cluster.nowMs % 40 === 0 || !decisions(1).includes(null));
          cluster.deliver({
            source: endPoint('10.0.1.1:9000'),
            target: addressOf(2),
            message: { tag: 'commit', tx: 1, changes },
          });
          cluster.delaysUntil(() => !decisions(1).includes(null));
          expect(new Set(decisions(1)).size, `after ${packets} packets`).toBe(1);
          outcomes.add(decisions(1)[0] ?? null);
          hasDied = !cluster.isAlive(coordinator);
        }
        expect(outcomes).toEqual(new Set([false, true]));
      },
    );
  });
});
