/** A leader does not repeat a large append at every heartbeat, and still recovers from its loss. */
import { expect, it } from 'vitest';
import { raftSystem } from '../../systems/raft/system.js';

/** Whether a write is answered within `waitMs`, although its first append never arrives. */
const isAnswered = async (valueBytes: number, waitMs: number): Promise<boolean> => {
  const script = [
    '> only reply',
    '>> cluster 2 application=kv electionTimeoutMs=100 heartbeatPeriodMs=50',
    '>> deliver',
    '>> send x -> a open',
    '>> deliver',
    `>> send x -> a 0.1 set k ${'v'.repeat(valueBytes)}`,
    '>> drop a -> b append',
    `> wait ${waitMs}`,
  ];
  const output = await raftSystem.scenario(`${script.join('\n')}\n`);
  return output.slice(output.indexOf('> wait')).includes('reply');
};

it('repeats a small append after one heartbeat, and a large one after the time that its transfer takes', async () => {
  expect(await isAnswered(10, 100)).toBe(true);
  expect([await isAnswered(600_000, 100), await isAnswered(600_000, 250)]).toEqual([false, true]);
});
