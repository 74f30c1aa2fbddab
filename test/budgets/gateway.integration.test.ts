/** On a real node, a costly transaction or script is refused, and a pipeline of such commands succeeds. */
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { expect, it } from 'vitest';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { redis } from '../../src/vitest/contract/redis.js';
import { expectHealthy, patiently, startStore } from '../quota/processes.js';

const lastOffset = 2 ** 20 - 1;

/** Pipelines inline commands, and returns the first line of the reply to each. Only the last may have more lines. */
const pipeline = async ({ respPort }: NodeProcess, commands: readonly string[]): Promise<string[]> => {
  const socket = connect(respPort as number, '127.0.0.1');
  socket.write(commands.map((command) => `${command}\r\n`).join(''));
  const replies: string[] = [];
  for await (const line of createInterface({ input: socket })) if (replies.push(line) === commands.length) break;
  socket.destroy();
  return replies;
};

const exec = async (node: NodeProcess, commands: readonly string[]) =>
  (await pipeline(node, ['MULTI', ...commands, 'EXEC'])).at(-1);

it.each([
  [{ system: 'ironrsm', application: 'kv' }, /^-ERR OVER_BUDGET: /],
  [{ system: 'ironkv' }, /^-ERR OVER_BUDGET: /],
])('%o limits the work of a request', async (options, refusal) => {
  const cluster = await startStore({ ...options, nodes: 1 });
  const [node] = cluster.nodes as [NodeProcess];
  const costly = Array.from({ length: 40 }, () => [`SETRANGE big ${lastOffset} x`, 'DEL big']).flat();
  // The budget applies once the cluster has switched its protocol version.
  await expect.poll(() => exec(node, ['SET first 1', ...costly, 'DEL first']), patiently).toMatch(refusal);
  expect(await redis(node, 'EXISTS first')).toBe(':0');
  const script = `for i = 1, 40 do redis.call('SETRANGE', KEYS[1], ${lastOffset}, 'x') redis.call('DEL', KEYS[1]) end`;
  expect(await redis(node, `EVAL "${script}" 1 big`)).toMatch(/^-ERR the script created or copied more than 32 MiB/);
  expect(new Set(await pipeline(node, costly))).toEqual(new Set([`:${2 ** 20}`, ':1']));
  const bitmap = Array.from({ length: 500 }, (_, i) => `SETRANGE bitmap ${lastOffset - 1000 * i} x`);
  expect(await exec(node, bitmap)).toBe('*500');
  const round = ['APPEND log line', 'EXPIRE log 3600', 'SETRANGE log 5 y', 'GETRANGE log -4 -1'];
  expect(await exec(node, ['SETRANGE log 500000 x', ...Array<string[]>(200).fill(round).flat()])).toBe('*801');
  expectHealthy([node]);
});

it('limits the computations that a gateway makes itself', async () => {
  const cluster = await startStore({ system: 'ironrsm', application: 'kv', nodes: 1 });
  const [node] = cluster.nodes as [NodeProcess];
  await expect.poll(() => redis(node, `SET ${'a'.repeat(4000)} 1e4900`), patiently).toBe('+OK');
  const pattern = `*[${'b'.repeat(60_000)}]`;
  for (const command of ['KEYS', 'SCAN 0 MATCH', 'COMMAND LIST FILTERBY PATTERN'])
    expect(await redis(node, `${command} ${pattern}`), command).toMatch(/^-ERR OVER_BUDGET: the pattern/);
  expect(await redis(node, `KEYS *${'a'.repeat(2000)}b`)).toBe('*0');

  const sums = (increment: string, count: number) => [
    ...Array.from({ length: count }, () => `INCRBYFLOAT sum ${increment}`),
    'DEL sum',
  ];
  expect(await exec(node, sums('1e-4900', 1000))).toMatch(/^-ERR OVER_BUDGET: /);
  expect(await exec(node, sums('1e-4900', 10))).toBe('*11');
  expect(await exec(node, sums('0.1', 1000))).toBe('*1001');
  expectHealthy([node]);
});

it('commits each of many large scripts once, although they must take turns', async () => {
  const cluster = await startStore({ system: 'ironkv', nodes: 1 });
  const [node] = cluster.nodes as [NodeProcess];
  await expect.poll(() => redis(node, 'SET ready 1'), patiently).toBe('+OK');
  const script = `redis.call('SETRANGE', KEYS[1], ${lastOffset}, 'x') return redis.call('INCR', KEYS[2])`;
  const all = (command: (i: number) => string) =>
    Promise.all(Array.from({ length: 40 }, (_, i) => redis(node, command(i))));
  expect(new Set(await all((i) => `EVAL "${script}" 2 large${i} count${i}`))).toEqual(new Set([':1']));
  expect(new Set(await all((i) => `INCR count${i}`))).toEqual(new Set([':2']));
  expectHealthy([node]);
});
