/** The default quota leaves a small heap enough room for checkpoints, recovery and a state transfer. */
import { expect, it } from 'vitest';
import { command } from '../../src/vitest/contract/command.js';
import { redis } from '../../src/vitest/contract/redis.js';
import { expectHealthy, patiently, startStore } from './processes.js';

// Keys lie on the heap and values do not, so small values are the hard case.
const keysOf = (batch: number): string[] =>
  Array.from({ length: 500 }, (_, i) => `session:${batch}:${i}`.padEnd(40, 'x'));
const write = (batch: number): string => `MSET ${keysOf(batch).join(' value ')} value`;

it.each([
  { system: 'ironrsm', application: 'kv' },
  { system: 'raft', application: 'kv' },
  { system: 'ironkv-replicated', groups: ['g1', 'g1', 'g1', 'g1'] },
])('three full replicas of $system survive a restart and a replacement', async (options) => {
  const cluster = await startStore({ ...options, nodes: 3, joined: 1, execArgv: ['--max-old-space-size=256'] });
  const ask = (id: string, request: string): Promise<string> => redis(cluster.node(id), request);
  let batches = 0;
  while (batches < 2000 && (await ask('r1', write(batches))) === '+OK') batches++;
  expect(await ask('r1', write(batches))).toMatch(/^-OOM /);
  const size = await ask('r1', 'DBSIZE');
  expect(Number(size.slice(1))).toBeGreaterThan(120_000);
  expectHealthy(cluster.nodes);

  await cluster.node('r2').end('SIGKILL');
  await cluster.restart(cluster.node('r2'));
  const added = cluster.join('r4');
  await expect
    .poll(() => added.log().some(({ event }) => event === 'returning' || event === 'waiting'), patiently)
    .toBe(true);
  await command('member', 'replace', 'r3', 'r4', '--config', cluster.configFile, '--timeout', '120000');
  await added.ready;
  expect((await cluster.node('r3').exited).code).toBe(0);

  // From here on, every quorum consists of the restarted replica and the new one.
  await cluster.node('r1').end('SIGTERM');
  expect(cluster.node('r1').exit?.code).toBe(0);
  expect(await ask('r4', write(batches))).toMatch(/^-OOM /);
  expect(await ask('r4', 'DBSIZE')).toBe(size);
  expect(await ask('r4', `DEL ${keysOf(0).join(' ')}`)).toBe(':500');
  expect(await ask('r2', write(batches))).toBe('+OK');
  expectHealthy([cluster.node('r2'), added]);
});
