/** IronRSM within small bounds; larger ones in bounded.campaign.test.ts. */
import { describe, expect, it } from 'vitest';
import { always, explore } from '../../src/checks/explorer/index.js';
import { type BoundedState, boundedIronrsm } from '../../systems/ironrsm/checks/models/consensus/consensus.js';
import {
  boundedConfiguration,
  ReductionFault,
  Role,
  shapes,
} from '../../systems/ironrsm/checks/models/consensus/roles.js';
import { ironrsmHosts } from '../../systems/ironrsm/checks/models/hosts.js';
import { acceptorInduction } from '../../systems/ironrsm/checks/models/induction/induction.js';
import { expectGood } from '../checks/explorer/good-exploration.js';

describe('IronRSM within bounds', () => {
  it('has one state per equivalence class under acceptor symmetry', async () => {
    const model = boundedIronrsm({ acceptors: 3, ballots: 2, operations: 1 });
    const classes = new Set<string>();
    const collect = always<BoundedState>('collected', (state) => {
      const standsFor = model.canonical?.(state) ?? state;
      classes.add(String(model.key?.(standsFor)));
      return true;
    });
    expectGood(await explore({ ...model, properties: [collect] }));
    const reduced = await explore(model, { symmetry: true });
    expectGood(reduced);
    expect(reduced.distinct).toBe(classes.size);
    expect(reduced.distinct).toBeLessThan(1_000);
  });

  it("detects a step that accesses another role's state", () => {
    const configuration = boundedConfiguration(3);
    const acceptor = new Role(configuration, 0, shapes.acceptor, (packet) => [packet]);
    expect(() => acceptor.take(acceptor.initial, 'view', () => [{ tag: 'enterNewView', timeMs: 0 }])).toThrow(
      ReductionFault,
    );
  });
});

describe("the invariants of IronRSM's acceptors and ballots", () => {
  it('are not inductive without: a vote is at or below the promise', () => {
    const { found, initiallyFalse } = acceptorInduction(3, 2, 'a vote is at or below the promise');
    expect(initiallyFalse).toBeUndefined();
    expect(found).toBeDefined();
    expect(found?.invariant).not.toBe('a vote is at or below the promise');
  });
});

describe('the host code of IronRSM', () => {
  it('refines the protocol in all delivery orders, with 3 replicas of 3 steps each', async () => {
    const result = await explore(ironrsmHosts(3, 3));
    expectGood(result);
    expect(result.distinct).toBeGreaterThan(200);
    expect(Object.keys(result.reached)).toContain('a client is answered');
  });
});
