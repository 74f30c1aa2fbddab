/** Nodes inside this process, and clients that watch them. */
import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, expectTypeOf, it, vi } from 'vitest';
import { connect, E, type EmbeddedNode, serve, watch } from '../../src/index.js';
import { newKeyFile } from '../../src/operations/config/key-file.js';
import { watchMessageIn } from '../../src/services/watch/messages.js';
import { WatchClient } from '../../src/services/watch/watch-client.js';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import api, { timed } from './gauge.js';

const gauge = fileURLToPath(new URL('./gauge.ts', import.meta.url));
const timeoutMs = 60_000;

let bench: Bench;
const opened: Pick<EmbeddedNode, 'close'>[] = [];
beforeEach(() => {
  bench = new Bench();
});
afterEach(async () => {
  await Promise.all(opened.splice(0).map((one) => one.close()));
  vi.restoreAllMocks();
  await bench.clean();
});

const kept = async <A extends Pick<EmbeddedNode, 'close'>>(opening: Promise<A>): Promise<A> => {
  opened.push(await opening);
  return opening;
};

const clusterOf = (count: number, system = 'ironrsm'): Promise<string> =>
  bench.cluster(count, `system: ${system}\napplication: ${gauge}\n`);

const start = (config: string, node: string, how: { join?: true; autoJoin?: true } = {}): Promise<EmbeddedNode> =>
  kept(
    serve(config, {
      node,
      ...how,
      dataDir: join(bench.folder, node),
      traceDir: bench.folder,
      onEvent: () => undefined,
    }),
  );

const leaderAmong = (nodes: readonly EmbeddedNode[]): Promise<EmbeddedNode> =>
  new Promise((resolve) => {
    for (const node of nodes) node.onLeader((isLeader) => isLeader && resolve(node));
  });

describe('serve', () => {
  it('leaves the process alone, and reports why a node cannot start', async () => {
    const handlers = (): number[] =>
      ['SIGINT', 'SIGTERM', 'SIGHUP', 'message'].map((name) => process.listenerCount(name));
    const before = handlers();
    const config = await clusterOf(3);
    const alone = await start(config, 'a');
    expect(handlers()).toEqual(before);
    await expect(start(config, 'a')).rejects.toThrow('cannot start');
    await expect(start(config, 'z')).rejects.toThrow('"z"');
    await expect(serve(config, { node: 'b', datadir: '.' } as never)).rejects.toThrow('no option "datadir"');
    await expect(serve(config, { node: 'b', forget: true })).rejects.toThrow('{ forget } requires { inMemory }');
    await alone.close();
    await expect(alone.ready).rejects.toThrow('stopped before it joined');
    expect(await alone.stopped).toBeUndefined();
  });

  it('replaces a leader that is killed while no client is connected', async () => {
    const config = await clusterOf(3);
    const first = bench.startNode(config, 'a');
    const others = [await start(config, 'b'), await start(config, 'c')];
    await Promise.all([first.printed('"event":"ready"'), ...others.map(({ ready }) => ready)]);
    first.child.kill('SIGKILL');
    expect((await leaderAmong(others)).isLeader).toBe(true);
  });
});

describe('watch', () => {
  it.each(['raft', ...sized([], ['ironrsm', 'wormpaxos'])])(
    'follows a failover, a new version and a timer on %s',
    async (system) => {
      const config = await clusterOf(3, system);
      const ids = ['a', 'b', 'c'];
      const nodes = await Promise.all(ids.map((id) => start(config, id)));
      const client = await kept(connect(config, { api, timeoutMs }));
      const levels = watch(client, 'level', {});
      expectTypeOf(levels).toEqualTypeOf<AsyncIterableIterator<number>>();
      expect((await levels.next()).value).toBe(0);
      const leader = await leaderAmong(nodes);
      await leader.close();
      expect(leader.isLeader).toBe(false);
      await client.add({ by: 0.5 });
      expect((await levels.next()).value).toBe(0.5);

      const next = bench.file('next.yaml', readFileSync(config, 'utf8').replace(gauge, `${gauge}#timed`));
      if (system === 'wormpaxos') {
        await expect(start(next, ids[nodes.indexOf(leader)] as string)).rejects.toThrow('use ironrsm or raft');
        return;
      }
      for (const node of new Set([leader, ...nodes])) {
        await node.close();
        await (await start(next, ids[nodes.indexOf(node)] as string)).ready;
      }
      expect((await levels.next()).value).toBe(50);
      const newer = await kept(connect(next, { api: timed, timeoutMs }));
      await newer.addLater();
      expect((await levels.next()).value).toBe(51);
      await expect(watch(newer, 'now').next()).rejects.toThrow('now is timed');
    },
  );

  it.runIf(isCampaign).each(['ironrsm', ...sized([], ['raft'])])(
    'follows %s with keys to a member that its configuration lacks',
    async (system) => {
      const keyFile = (name: string): string => join(bench.folder, `${name}.key`);
      const key = (name: string): string => JSON.stringify(E.toUnion(newKeyFile(keyFile(name))));
      const [a, b, ops] = (await bench.ports(3)).map((port) => `127.0.0.1:${port}`);
      const config = bench.file(
        'cluster.yaml',
        `cluster: test
system: ${system}
application: ${gauge}
network: { datagramBytesMax: 512 }
administrators: [${ops}]
keys: { clients: { web: ${key('web')} }, administrators: { ops: ${key('ops')} } }
nodes:
  - { id: a, address: ${a}, key: ${key('a')} }\n`,
      );
      const first = await start(config, 'a');
      const client = await kept(connect(config, { api, timeoutMs, keyFile: keyFile('web') }));
      const levels = watch(client, 'below', { limit: 9, note: 'x'.repeat(2000) });
      await levels.next();
      appendFileSync(config, `  - { id: b, address: ${b}, key: ${key('b')}, joined: true }\n`);
      await start(config, 'b', { join: true });
      const member = async (...words: readonly string[]): Promise<void> =>
        expect(await bench.run('member', ...words, '--config', config, '--key', keyFile('ops'))).toMatchObject({
          code: 0,
        });
      const onNotice = vi.spyOn(WatchClient.prototype, 'receive');
      await member('add', 'b');
      await expect.poll(() => onNotice.mock.calls.map(([source]) => source), { timeout: timeoutMs }).toContain(b);
      await member('remove', 'a');
      expect(await first.stopped).toBeUndefined();
      const notices = (): readonly string[] =>
        onNotice.mock.calls.map(([source, bytes]) => `${source} ${watchMessageIn(bytes)?.tag}`);
      await expect.poll(notices, { timeout: timeoutMs }).toContain(`${b} results`);
      await (await kept(connect(config, { api, timeoutMs, keyFile: keyFile('web') }))).add();
      expect((await levels.next()).value).toBe(1);
    },
  );

  it('ends with a signal, a refusal or its connection, and refuses bad input', async () => {
    const config = await clusterOf(1);
    await start(config, 'a');
    const client = await kept(connect(config, { api, timeoutMs }));
    await expect(watch(client, 'add', {}).next()).rejects.toThrow('declared with "read" (level, below)');
    await expect(watch(client, 'below', { limit: -1 }).next()).rejects.toMatchObject({ tag: 'BadArgument' });
    await expect(watch(client, 'below', { limit: 1, note: 'x'.repeat(20_000) }).next()).rejects.toThrow('16384 bytes');

    const controller = new AbortController();
    const aborted = watch(client, 'level', {}, { signal: controller.signal });
    const refused = watch(client, 'below', { limit: 1, note: 'x'.repeat(2000) });
    const closed = watch(client, 'level');
    await Promise.all([aborted, refused, closed].map((values) => values.next()));
    const waiting = aborted.next();
    controller.abort();
    expect((await waiting).done).toBe(true);
    await client.add();
    await expect(refused.next()).rejects.toMatchObject({ tag: 'Refused', message: 'too high' });
    expect((await closed.next()).value).toBe(1);
    const last = closed.next();
    await client.close();
    expect((await last).done).toBe(true);
  });
});

it.each(['ironrsm', ...sized([], ['raft'])])(
  'autoJoin bootstraps a service on %s, rejoins and resumes',
  async (system) => {
    const config = await clusterOf(3, system);
    const ready = async (id: string): Promise<EmbeddedNode> => {
      const node = await start(config, id, { autoJoin: true });
      await node.ready;
      return node;
    };
    const [a, b] = await Promise.all([ready('a'), ready('b'), ready('c')]);
    await a.close();
    rmSync(join(bench.folder, 'a'), { recursive: true });
    await (await ready('a')).close();
    await ready('a');
    await b.close();
    const client = await kept(connect(config, { api, timeoutMs }));
    expect(await watch(client, 'below', { limit: 9, note: '' }).next()).toMatchObject({ done: false });
  },
);
