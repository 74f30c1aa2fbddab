/** Servers allow time for a large entry, and still recover from its loss or from a crash. */
import { expect, it } from 'vitest';
import { raftSystem } from '../../systems/raft/system.js';

/** Writes a value, and runs `commands`. Returns whether `event` occurs in the next 250 ms, and in the 350 ms after. */
const occurrences = async (valueBytes: number, commands: readonly string[], event: string): Promise<boolean[]> => {
  const script = [
    `only ${event}`,
    'cluster 3 application=kv electionTimeoutMs=100 heartbeatPeriodMs=50',
    'deliver',
    'send x -> a open',
    'deliver',
    `send x -> a 0.1 set k ${'v'.repeat(valueBytes)}`,
    ...commands,
  ];
  const output = await raftSystem.scenario(`>> ${script.join('\n>> ')}\n> wait 250\n> wait 350\n`);
  const [, ...waits] = output.split('> wait');
  return waits.map((text) => text.includes(event));
};

it.each([
  ['sends a lost append again', ['drop a -> b append', 'drop a -> c append'], 'reply'],
  ['replaces a silent leader', ['deliver', 'crash a'], 'becomeLeader'],
])('%s later if the entry is large', async (_, commands, event) => {
  expect(await occurrences(10, commands, event)).toEqual([true, false]);
  expect(await occurrences(600_000, commands, event)).toEqual([false, true]);
});
