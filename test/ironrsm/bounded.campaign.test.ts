/** IronRSM within bounds: complete explorations, and that the reductions behind them leave nothing out. */
import { describe, expect, it } from 'vitest';
import { always, explore } from '../../src/checks/explorer/index.js';
import { type BoundedState, boundedIronrsm } from '../../systems/ironrsm/checks/models/consensus/consensus.js';
import { acceptorInduction, conjunctNames } from '../../systems/ironrsm/checks/models/induction/induction.js';
import { expectGood } from '../checks/explorer/good-exploration.js';
import { fineGrained, projection } from './fine-grained.js';

/** Those whose absence shows within a few thousand states; one more is in bounded.system.test.ts. */
const leaveOut = /vote was sent|vote held|is kept/;

describe('IronRSM within bounds', () => {
  it('chooses one batch per operation, in all states with 3 acceptors, 2 ballots and 2 operations', async () => {
    const result = await explore(boundedIronrsm({ acceptors: 3, ballots: 2, operations: 2 }));
    expectGood(result);
    expect(result).toMatchObject({ distinct: 383_937, cut: 87_616, depth: 16, ends: 0 });
  });

  it('sends the votes that whole replicas send when each packet is delivered by itself', async () => {
    const single = new Set<string>();
    expectGood(await explore(fineGrained(single, false)));
    const joined = new Set<string>();
    const model = boundedIronrsm({ acceptors: 3, ballots: 2, operations: 1 });
    const collect = always<BoundedState>('collected', ({ sent, acceptors: _, learner }) => {
      joined.add(
        projection(sent, {
          ...learner.executor,
          log: learner.executor.log.withMutations((draft) => draft.delete(0)),
        }),
      );
      return true;
    });
    expectGood(await explore({ ...model, properties: [collect] }));
    expect([...joined].sort()).toEqual([...single].sort());
    expect(single.size).toBe(92);
  });
});

describe("the invariants of IronRSM's acceptors and ballots", () => {
  it('are inductive for 3 acceptors, 2 ballots and 2 batches', () => {
    const { found, initiallyFalse, drawn, steps } = acceptorInduction(3, 2);
    expect([found, initiallyFalse]).toEqual([undefined, undefined]);
    expect({ drawn, steps }).toEqual({ drawn: 7_791, steps: 81_206 });
  });

  it.each(conjunctNames(3).filter((name) => leaveOut.test(name)))('are not inductive without: %s', (name) => {
    const { found, initiallyFalse } = acceptorInduction(3, 2, name);
    expect(initiallyFalse).toBeUndefined();
    expect(found).toBeDefined();
    expect(found?.invariant).not.toBe(name);
  });
});
