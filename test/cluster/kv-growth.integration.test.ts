/**
 * IronKV grows from one owner to four under `rebalance --watch`, and shrinks again. A campaign writes at the rate in
 * docs/performance.md. In CI the writer waits for the watcher instead, so that a slow machine cannot fail the test.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { askStatus } from '../../systems/ironkv/client/client.js';
import { movesUnderWay } from '../../systems/ironkv/index.js';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench, type Ended, type Running } from '../cli/command-line.js';

const quotaBytes = sized(1 / 4, 4) * 2 ** 20;
/** With a key of 12 bytes, an entry counts 1,280 bytes. */
const valueAt = (key: string): string => key.padEnd(1000, '.');
const keysPerQuota = quotaBytes / 1280;
/** The share of one owner's quota that is written in each second. */
const rate = sized(0.3, 0.03);
const patiently = { timeout: 200_000, interval: 200 };

const orders = {
  ascending: (i: number) => `key:${String(i).padStart(8, '0')}`,
  random: (i: number) => `key:${(Math.imul(i, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0')}`,
};

let bench: Bench;
let config: string;
let redis: Redis;
beforeEach(() => {
  bench = new Bench();
});
afterEach(async () => {
  redis?.disconnect();
  await bench.clean();
});

const run = (words: string): Promise<Ended> => bench.run(...words.split(' '), '--config', config);

/** Repeats a command until it prints `expected`, because a slow machine can make a node seem down for a moment. */
const eventually = (words: string, expected: RegExp): Promise<void> =>
  vi.waitFor(async () => {
    const { code, stdout, stderr } = await run(words);
    expect(`${code}: ${stderr}${stdout}`).toMatch(expected);
  }, patiently);

/** Adds the nodes to the configuration, and starts them. */
const start = async (
  ids: readonly string[],
  group: string | undefined,
  joined: boolean,
): Promise<readonly Running[]> => {
  for (const [i, port] of (await bench.ports(ids.length)).entries())
    appendFileSync(config, `  - ${JSON.stringify({ id: ids[i], address: `127.0.0.1:${port}`, group, joined })}\n`);
  const flags = ['--config', config, '--trace-dir', bench.folder, '--max-memory', String(quotaBytes)];
  const role = joined ? ['--join'] : ['--resp', '0', '--resp-order', 'key'];
  const nodes = ids.map((id) =>
    bench.start('serve', '--node', id, '--data-dir', join(bench.folder, id), ...flags, ...role),
  );
  const started = joined ? /"event":"(returning|waiting)"/ : /"event":"ready"/;
  for (const node of nodes) await vi.waitFor(() => expect(node.stderr).toMatch(started), patiently);
  return nodes;
};

/** Starts the first owner, and connects to its first node. */
const bootstrap = async (hasGroups: boolean): Promise<readonly Running[]> => {
  const administrators = JSON.stringify((await bench.ports(2)).map((port) => `127.0.0.1:${port}`));
  // Small pieces make a move last long enough to be seen. Slow timers spare a busy machine further elections.
  const tuning =
    'parameters: { delegateKeysMax: 4, delegateRestMs: 20, electionTimeoutMs: 2000, heartbeatPeriodMs: 500 }\n';
  const head = `cluster: grow\nsystem: ironkv\nadministrators: ${administrators}\n`;
  config = bench.file('grow.yaml', `${head}${hasGroups && !isCampaign ? tuning : ''}nodes:\n`);
  const nodes = await (hasGroups ? start(['a', 'b', 'c'], 'g1', false) : start(['g1'], undefined, false));
  redis = new Redis(Number(/"resp":"?(?:[\d.]+:)?(\d+)/.exec(nodes[0].stderr)?.[1]), '127.0.0.1');
  return nodes;
};

const fills = async (): Promise<readonly number[]> =>
  [...(await redis.info('shards')).matchAll(/used_memory=(\d+),maxmemory=[1-9]/g)].map(
    ([, used]) => Number(used) / quotaBytes,
  );

/** Writes every key until it is acknowledged. Returns the errors. */
const write = async (keys: readonly string[]): Promise<readonly string[]> => {
  const errors: string[] = [];
  const set = (key: string): Promise<unknown> =>
    redis.set(key, valueAt(key)).catch(async ({ message }: Error) => {
      errors.push(message);
      return /OOM|closed/.test(message) ? undefined : sleep(200).then(() => set(key));
    });
  const hasRoom = async (): Promise<void> => {
    const info = await redis.info('shards');
    expect(info).toContain('state=up');
    expect(info).not.toContain('state=down');
    for (const [, used] of info.matchAll(/used_memory=(\d+)/g)) expect(Number(used) / quotaBytes).toBeLessThan(0.75);
  };
  const batch = Math.ceil((rate * keysPerQuota) / 10);
  const writes: Promise<unknown>[] = [];
  for (let at = 0, dueMs = performance.now(); at < keys.length; at += batch, dueMs += 100) {
    await sleep(Math.max(0, dueMs - performance.now()));
    if (!isCampaign) await Promise.all(writes).then(() => vi.waitFor(hasRoom, patiently));
    writes.push(...keys.slice(at, at + batch).map(set));
  }
  await Promise.all(writes);
  return errors;
};

/** Kills node b once it leads a move, or else when `isOver`. Returns whether it led one. */
const killDuringMove = async (b: Running, isOver: () => boolean): Promise<boolean> => {
  const g1 = [...readFileSync(config, 'utf8').matchAll(/"address":"([^"]+)","group":"g1"/g)].map(([, at]) =>
    endPoint(at),
  );
  const isMoving = async (): Promise<boolean> => {
    const statuses = await askStatus({ cluster: 'grow', groups: { g1 } }, 1000);
    return (
      E.isRight(statuses) &&
      movesUnderWay(statuses.right).some(
        ({ from, recipient, next }) => next !== null && (from === 0 || recipient === 0),
      )
    );
  };
  let leadsMove = false;
  while (!leadsMove && !isOver()) {
    const leads = (await run('group transfer-leadership b --timeout 3000')).code === 0;
    for (let polls = 0; polls < 20 && !leadsMove; polls++) leadsMove = await sleep(30).then(() => leads && isMoving());
  }
  b.child.kill('SIGKILL');
  return leadsMove;
};

const expectStored = (keys: readonly string[]): Promise<void> =>
  vi.waitFor(async () => {
    const values = await redis.mget(...keys);
    expect(keys.filter((key, i) => values[i] !== valueAt(key))).toEqual([]);
  }, patiently);

it.for([
  ['group', 'ascending'],
  ['group', 'random'],
  ['member', 'ascending'],
  ['member', 'random'],
] as const)(
  'one %s grows to four, takes 60 percent of their quotas in %s keys, and shrinks',
  { timeout: 600_000 },
  async ([kind, order], { skip }) => {
    const hasGroups = kind === 'group';
    skip(!isCampaign && !(hasGroups && order === 'ascending'), 'CI runs the first case.');
    const [, b] = await bootstrap(hasGroups);
    if (hasGroups) await eventually('group transfer-leadership b', /^0/);
    const [doomed, watcher] = [0, 1].map(() => bench.start('rebalance', '--watch', '--config', config));
    await Promise.all([doomed, watcher].map((each) => each.printed('Keeping')));
    const keys = Array.from({ length: Math.ceil(0.6 * 4 * keysPerQuota) }, (_, i) => orders[order](i));
    let isWritten = false;
    const writing = write(keys).finally(() => {
      isWritten = true;
    });
    for (const name of ['g2', 'g3', 'g4']) {
      const ids = hasGroups ? [...'abc'].slice(0, sized(1, 3)).map((id) => name + id) : [name];
      await start(ids, hasGroups ? name : undefined, true);
      await eventually(`${kind} add ${name}`, /^0|already/);
    }
    const ledMove = hasGroups && (await killDuringMove(b, () => isWritten));
    doomed.child.kill('SIGKILL');
    expect(
      (await writing).filter((message) => message.includes('OOM')),
      watcher.stdout + watcher.stderr,
    ).toEqual([]);
    if (isCampaign) expect(ledMove).toBe(hasGroups);
    await expectStored(keys);
    await vi.waitFor(
      async () => expect((await fills()).filter((fill) => Math.abs(fill - 0.6) < 0.11)).toHaveLength(4),
      patiently,
    );
    if (hasGroups) await eventually('status', /^g4 +healthy .* \d\d% of /m);

    const removalOf = (name: string): string => `${kind} remove ${name}${hasGroups ? ' --move-keys' : ''}`;
    await eventually(removalOf('g2'), /^0|is not in the cluster|is not a member/);
    await vi.waitFor(async () => expect((await fills()).filter((fill) => fill < 0.9)).toHaveLength(3), patiently);
    await eventually(removalOf('g3'), /^2: ironkeel: Nothing was changed: the data of g3 does not fit/);
    await expectStored(keys);
    expect(watcher.child.exitCode).toBeNull();
  },
);

it.runIf(isCampaign).for(['group', 'member'])('a watcher outlives the only %s in its configuration', async (kind) => {
  const hasGroups = kind === 'group';
  await bootstrap(hasGroups);
  const watcher = bench.start('rebalance', '--watch', '--config', config);
  await watcher.printed('Keeping');
  const add = async (name: string): Promise<void> => {
    await start([`${name}a`], hasGroups ? name : undefined, true);
    await eventually(`${kind} add ${name}${hasGroups ? '' : 'a'}`, /^0|already/);
  };
  for (let i = 0; i < 30; i++) await redis.set(orders.ascending(i), Buffer.alloc(quotaBytes / 64));
  redis.disconnect();
  await add('g2');
  await watcher.printed('Moved');
  await eventually(`${kind} remove g1${hasGroups ? ' --move-keys' : ''}`, /^0/);
  watcher.stdout = '';
  await add('g3');
  await watcher.printed('for size');
});
