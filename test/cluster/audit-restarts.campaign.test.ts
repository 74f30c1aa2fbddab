/** Audits of real nodes that stop, crash and lose their disks. */

import { cpSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson, logLines, type Running } from '../cli/command-line.js';
import { command, RawClient } from '../redis/raw-client.js';
import { end } from './durable-clusters.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const at = (name: string): string => join(bench.folder, name);

const serve = async (config: string, id: string, ...flags: readonly string[]): Promise<Running> => {
  const place = ['--data-dir', at(id), '--trace-dir', bench.folder, '--resp', '0'];
  const node = bench.start('serve', '--config', config, '--node', id, ...place, ...flags);
  await node.printed('"event":"ready"');
  return node;
};

const journaled = (config: string, id: string, ...flags: readonly string[]): Promise<Running> =>
  serve(config, id, '--journal', at('journals'), ...flags);

const clientOf = (node: Running): RawClient =>
  new RawClient(Number(logLines(node.stderr).find(({ event }) => event === 'ready')?.resp));

/** Increments a counter `count` times; its last value. */
const increment = async (node: Running, count: number): Promise<number> => {
  const client = clientOf(node);
  let reply = '';
  for (let done = 0; done < count;) {
    client.socket.write(command('INCR', 'counter'));
    reply = await client.line();
    // A replica that is catching up has not executed the command.
    expect(reply).toMatch(/^(:\d+$|-LOADING)/);
    if (reply.startsWith(':')) done++;
    else await sleep(50);
  }
  client.socket.destroy();
  return Number(reply.slice(1));
};

/** Kills a node while it has requests in flight. */
const killUnderLoad = async (node: Running): Promise<void> => {
  const client = clientOf(node);
  client.socket.write(command('INCR', 'load').repeat(500));
  await client.line();
  await end([node], 'SIGKILL');
  client.socket.destroy();
};

const audit = async (...flags: readonly string[]): Promise<Record<string, unknown>> => {
  const { code, stdout } = await bench.run('audit', at('journals'), '--json', ...flags);
  return { code, ...lastJson(stdout) };
};

it('passes three replicas through a crash, a clean stop, a lost disk and a damaged one', {
  timeout: 240_000,
}, async () => {
  // Small bounds, so that logs are truncated and the audit drops history.
  const config = await bench.cluster(
    3,
    'system: ironrsm\napplication: kv\nparameters: { logLengthMax: 16, catchUpOpsMax: 8 }\n',
  );
  let [a, b, c] = await Promise.all([journaled(config, 'a'), journaled(config, 'b'), journaled(config, 'c')]);
  await increment(b, 40);
  await killUnderLoad(a);
  await increment(b, 10);
  a = await journaled(config, 'a');
  expect(await end([b], 'SIGTERM')).toEqual([0]);
  await increment(a, 10);
  b = await journaled(config, 'b');
  await end([c], 'SIGKILL');
  rmSync(at('c'), { recursive: true });
  c = await journaled(config, 'c', '--join');
  await increment(c, 20);
  await end([b], 'SIGKILL');
  for (const name of readdirSync(at('b'))) if (name.endsWith('.journal')) rmSync(at(`b/${name}`));
  b = await journaled(config, 'b');
  expect(b.stderr).toContain('"event":"storageSetAside"');
  expect(await increment(b, 20)).toBe(100);
  expect(await end([a, b, c], 'SIGTERM')).toEqual([0, 0, 0]);
  const result = await audit('--every', '50');
  expect(result).toMatchObject({ code: 0, found: [], notKnown: [], stepsChecked: result.steps });
  expect(result.requests).toBeGreaterThanOrEqual(100);
  expect(result.rows).toMatchObject([...'aabbbcc'].map((node) => ({ node, steps: expect.toSatisfy((n) => n > 0) })));
});

it.runIf(isCampaign).each(['ironrsm', 'raft'])(
  'passes %s when both sides of a state transfer are killed, and continue their WALs',
  { timeout: 240_000 },
  async (system) => {
    const parameters = '{ pieceBytesMax: 16384, retainBytesMax: 65536 }';
    const config = await bench.cluster(3, `system: ${system}\napplication: kv\nparameters: ${parameters}\n`);
    const startAll = () => Promise.all([journaled(config, 'a'), journaled(config, 'b'), journaled(config, 'c')]);
    const [a, b, c] = await startAll();
    const isUpgraded = (id: string): boolean => /"agreed": ?[5-9]/.test(readFileSync(at(`${id}/node.json`), 'utf8'));
    while (![...'abc'].every(isUpgraded)) await sleep(50);
    await end([c], 'SIGKILL');
    await increment(a, 1);
    const client = clientOf(a);
    for (let i = 0; i < 300; i++) {
      client.socket.write(command('SET', `key${i}`, 'x'.repeat(16_000)));
      expect(await client.line()).toBe('+OK');
    }
    client.socket.destroy();
    const flags = ['--config', config, '--node', 'c', '--data-dir', at('c'), '--journal', at('journals')];
    const receiver = bench.start('serve', ...flags);
    while ((statSync(at('journals/c.2.000001.journal'), { throwIfNoEntry: false })?.size ?? 0) < 300_000)
      await sleep(2);
    await end([receiver, a, b], 'SIGKILL');
    // The second start replays the transfer and the steps after its loss.
    for (const value of [2, 3]) {
      const nodes = await startAll();
      expect(await increment(nodes[2], 1)).toBe(value);
      expect(readdirSync(at('a'))).not.toContain(`state.${value}.1`);
      await end(nodes, 'SIGKILL');
    }
    expect(await audit()).toMatchObject({ code: 0, found: [], notKnown: [] });
  },
);

it('finds acknowledged writes that were lost when an older copy of a data directory was put back', async () => {
  const config = await bench.cluster(1);
  const run = async (): Promise<number> => {
    const node = await journaled(config, 'a');
    const value = await increment(node, 3);
    await end([node], 'SIGTERM');
    return value;
  };
  expect(await run()).toBe(3);
  cpSync(at('a'), at('copy'), { recursive: true });
  expect(await run()).toBe(6);
  expect(await audit()).toMatchObject({ code: 0 });
  rmSync(at('a'), { recursive: true });
  cpSync(at('copy'), at('a'), { recursive: true });
  // A node without peers has no witness of its progress, so only the audit can tell.
  expect(await run()).toBe(6);
  expect(await audit()).toMatchObject({
    code: 1,
    found: [{ code: 'NOT_RECOVERED', node: 'a', file: at('journals/a.2.000001.journal') }],
  });
});

it('is inconclusive after a run without a journal', async () => {
  const config = await bench.cluster(1);
  for (const start of [journaled, serve, journaled]) {
    const node = await start(config, 'a');
    await increment(node, 1);
    await killUnderLoad(node);
  }
  expect(await audit()).toMatchObject({ code: 4, notKnown: [expect.stringContaining('ran without --journal')] });
});
