/** One LockServ source: bare, under `seqNum` and under `reliable`, each in simulation and in a complete small model. */
import { describe, expect, it } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { faultsOf } from '../../src/checks/simulator/faults/faults-of-network.js';
import { async, busy, flaky, networks, repeating } from '../../src/protocol/network.js';
import { lockServ, lockServReliable, lockServSeqNum } from '../../systems/lockserv/system.js';
import { sized } from '../campaign-size.js';
import { expectGood } from '../checks/explorer/good-exploration.js';
import { explored, firstFound, goodRuns } from './runs.js';

const exclusion = 'at most one agent holds the lock';
const lossy = { strengths: { loss: 1, duplicate: 1 } };

describe('bare LockServ', () => {
  it('is safe and live where every packet arrives once', async () => {
    expect((await goodRuns(await lockServ.simulated(), sized(3, 30), faultsOf(async))).pass).toBeGreaterThan(0);
    expectGood(await explored(lockServ, 'one-round', [3], async));
  });

  it('has two holders under duplicates', async () => {
    expect((await firstFound(await lockServ.simulated(), ['duplicate']))?.rule).toBe(exclusion);
    expect((await explored(lockServ, 'one-round', [3], repeating)).found.map(({ rule }) => rule)).toContain(exclusion);
  });
});

describe('LockServ under seqNum', () => {
  it('is safe under duplicates and loss', async () => {
    expect((await goodRuns(await lockServSeqNum.simulated(), sized(3, 30), faultsOf(busy))).repeat).toBeGreaterThan(0);
    expectGood(await explored(lockServSeqNum, 'one-round-seqnum', [3], repeating));
  });

  it('is not live under loss', async () => {
    const claimingMore = {
      ...(await lockServSeqNum.simulated()),
      claims: { safeUnder: networks, liveUnder: networks },
    };
    expect((await firstFound(claimingMore, ['loss'], lossy))?.code).toBe('NO_PROGRESS');
    const { found } = await explored(lockServSeqNum, 'one-round-seqnum', [2], flaky);
    expect(found.map(({ code }) => code)).toEqual(['LEADS_TO']);
  });
});

describe('LockServ under reliable', () => {
  it('is safe and live under loss and duplicates in every run', async () => {
    const system = await lockServReliable.simulated();
    expect(system.claims.liveUnder).toContain(busy);
    const reached = await goodRuns(system, sized(3, 30), ['loss', 'duplicate', 'reorder'], lossy);
    for (const goal of system.goals) expect([goal, reached[goal]]).not.toEqual([goal, 0]);
  });

  it('is so under all other faults too', async () => {
    expect((await goodRuns(await lockServReliable.simulated(), sized(4, 100), faultNames)).pass).toBeGreaterThan(0);
  });

  it('is safe in every state of a model with two agents, whose network may do anything', async () => {
    expectGood(await explored(lockServReliable, 'one-round-reliable', [3]));
  });

  it('is live in a model that loses and duplicates packets', async () => {
    const result = await explored(lockServReliable, 'one-round-reliable', [2], busy);
    expectGood(result);
    expect(result.cut).toBe(0);
    expect(result.actions.find(({ action }) => action === 'lose')?.distinct).toBeGreaterThan(0);
  });
});
