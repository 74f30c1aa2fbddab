/** Simulated users of a system without sessions: they are answered, come to rest, and find a server that does twice. */
import { describe, expect, it } from 'vitest';
import type { FaultName } from '../../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { askingUsers } from '../../../src/checks/simulator/users/asking-users.js';
import { type CounterMessage, type CounterSystem, counterSystem, node } from './counter.js';

/** The counter counts each copy of a request: right only where nothing is repeated. */
const asked: CounterSystem = {
  ...counterSystem(),
  draw: (random, options) => {
    const users = askingUsers(random, options, {
      words: {
        targets: [node],
        request: (_: 'one more', nonce): CounterMessage => ({ tag: 'add', nonce }),
        answer: (_, nonce, m) => (m.tag === 'added' && m.nonce === nonce ? m.count : undefined),
      },
      model: 'counter',
      asks: ['one more'],
      call: ({ message }) => (message.tag === 'add' ? { op: 'increment', args: [] } : undefined),
      result: (count) => count,
    });
    return { constants: { ahead: 0 }, hosts: [node], ...users };
  },
};

const run = (seed: number, faults: readonly FaultName[]) =>
  simulate(asked, { seed, steps: 200, faults, nodes: undefined });

describe('users of a system without sessions', () => {
  it('get replies, finish, and see a linearizable history, even with unauthorized senders', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const { found, inconclusive, reached, livenessSteps } = await run(seed, ['stranger']);
      expect([seed, found, inconclusive]).toEqual([seed, undefined, undefined]);
      expect(Math.min(reached.add ?? 0, livenessSteps)).toBeGreaterThan(0);
    }
  });

  it('detect a server that executes a retried request twice', async () => {
    let found: string | undefined;
    for (let seed = 1; seed <= 20 && found === undefined; seed++) found = (await run(seed, ['duplicate'])).found?.code;
    expect(found).toBe('NOT_LINEARIZABLE');
  });
});
