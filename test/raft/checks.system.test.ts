import { describe, expect, it } from 'vitest';
import { explore, randomWalks, simulate, storageGoals } from '../../src/checks/index.js';
import { lock } from '../../systems/lock/system.js';
import { raft, raftSystem } from '../../systems/raft/index.js';
import { sized } from '../campaign-size.js';
import { runOf } from '../transformers/runs.js';

const modelOf = (name: string, servers: number, terms: number) => {
  const entry = raftSystem.explorations[name];
  if (entry === undefined) throw new Error(`raft has no model "${name}"`);
  return entry.make(servers, terms, 1);
};

describe('the models of Raft', () => {
  it('have no violation in any state of two servers and two terms', async () => {
    const explored = await explore(await modelOf('raft', 2, 2));
    expect(explored).toMatchObject({ found: [], complete: true });
  });

  it.each(['raft', 'timers'])('have no violation on random walks of three servers: %s', async (name) => {
    const walked = await randomWalks(await modelOf(name, 3, 3), { walks: sized(2, 200), steps: 80 });
    expect(walked.found).toEqual([]);
    expect(walked.steps).toBeGreaterThan(20);
  });
});

describe('raft(stateMachine)', () => {
  it('names the result after the machine', () => {
    expect(raft({ name: 'echo', initial: 0, apply: (state, reply) => ({ state, reply }) }).name).toBe('echo-raft');
  });

  it('refuses a system, and an object that is not a state machine', () => {
    expect(() => raft(lock as never)).toThrow('raft needs a state machine, but lock is a system');
    expect(() => raft({ name: 'half' } as never)).toThrow('pass an object with name, initial and apply');
  });
});

it('does not demand the goals of storage losses from a run with membership changes, which injects none', async () => {
  const goalsOf = async (changes: boolean) => {
    const options = runOf(1, ['rollback', 'truncate'], { steps: 10, nodes: 3, systemOptions: { changes } });
    const { reached } = await simulate(await raftSystem.simulated(), { ...options, drawChecks: true });
    return Object.values(storageGoals).filter((goal) => goal in reached);
  };
  expect(await goalsOf(true)).toEqual([]);
  expect(await goalsOf(false)).toEqual(Object.values(storageGoals));
});
