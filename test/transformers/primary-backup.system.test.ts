/** `primaryBackup` over state machines. */
import { describe, expect, it } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { primaryBackup, type StateMachine } from '../../src/define/transformers/index.js';
import { counter } from '../../src/replication/shared/applications/counter.js';
import { sized } from '../campaign-size.js';
import { expectGood } from '../checks/explorer/good-exploration.js';
import { explored, firstFound, goodRuns } from './runs.js';

/** Keeps the last few requests, and replies with the time and the request before. */
const recent: StateMachine<readonly string[]> = {
  name: 'recent',
  initial: [],
  apply: (last, request, timeMs) => ({
    state: [Buffer.from(request).toString('hex'), ...last].slice(0, 3),
    reply: new TextEncoder().encode(`${timeMs} ${last[0]}`),
  }),
  requests: ['one word', new Uint8Array([0, 255])],
};

describe('a state machine on a primary and a backup', () => {
  it('refines the single machine and is live under all faults', async () => {
    const system = await primaryBackup(recent).simulated();
    const reached = await goodRuns(system, sized(5, 100), faultNames);
    for (const goal of system.goals) expect([goal, reached[goal]]).not.toEqual([goal, 0]);
  });

  it('does so in every state of a small model', async () => {
    expectGood(await explored(primaryBackup(recent), 'recent-primary-backup', [2]));
  });

  it('may be an application of IronRSM', async () => {
    expect((await goodRuns(await primaryBackup(counter).simulated(), 1, ['loss'])).commit).toBeGreaterThan(0);
  });

  it("is checked against the machine's invariants", async () => {
    const short = { ...recent, invariants: { short: (last: readonly string[]) => (last.length < 2 ? undefined : {}) } };
    expect((await firstFound(await primaryBackup(short).simulated(), []))?.rule).toBe('short');
    expect((await explored(primaryBackup(short), 'recent-primary-backup', [2])).found[0]?.rule).toBe('short');
  });

  it('is reported if it is not deterministic', async () => {
    let calls = 0;
    const inReply = { ...recent, apply: () => ({ state: [], reply: new Uint8Array([calls++ % 256]) }) };
    const inState = { ...recent, apply: () => ({ state: [String(calls++)], reply: new Uint8Array() }) };
    for (const machine of [inReply, inState])
      expect(await firstFound(await primaryBackup<readonly string[]>(machine).simulated(), [])).toBeDefined();
  });
});
