/** `connect` against real nodes of every kind of system. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, expectTypeOf, it, onTestFinished } from 'vitest';
import { api as register } from '../../examples/abd.js';
import { store } from '../../examples/handlers-store.js';
import { api } from '../../examples/seats.js';
import { CallError, type Connection, connect, readClusterConfig } from '../../src/index.js';
import { newKeyFile } from '../../src/operations/config/key-file.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../src/tools/processes/process-cluster.js';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';
import { must } from '../layers/processes.js';

const timeoutMs = 120_000;

type Options = Partial<ProcessClusterOptions> & { readonly system: string };

const startCluster = async (options: Options): Promise<ProcessCluster> => {
  const cluster = await ProcessCluster.start({ name: 'c', nodes: 1, check: 'inline', traceDir: tmpdir(), ...options });
  onTestFinished(async () => void (await cluster.stop()));
  return cluster;
};

const closedAtEnd = <C extends Connection>(client: C): C => {
  onTestFinished(() => client.close());
  return client;
};

const start = async (options: Options) => {
  const cluster = await startCluster(options);
  return { cluster, client: closedAtEnd(await connect(cluster.configFile, { timeoutMs })) };
};

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

const badArgument = (words: string) => ({
  tag: 'BadArgument',
  known: 'not executed',
  message: expect.stringContaining(words),
});

describe('connect', () => {
  const stores: Options[] = [
    { system: 'ironrsm', application: 'kv' },
    { system: 'ironkv', groups: ['g1'], administrators: 1, keys: true, durable: true },
  ];
  const moreStores: Options[] = [
    { system: 'ironkv', administrators: 1 },
    { system: 'raft', application: 'kv', nodes: 3 },
    { system: 'wormpaxos', application: 'kv', nodes: 3 },
  ];
  it.each(sized(stores, [...stores, ...moreStores]))('stores text and bytes in $system', async (options) => {
    const { client } = await start(options);
    const binary = Uint8Array.of(255, 0);
    expect(await client.call('get', 'a')).toBeNull();
    expect([await client.call('cas', 'a', null, 'é "x"'), await client.call('cas', 'a', null, '')]).toEqual([
      true,
      false,
    ]);
    expect(await client.call('get', 'a')).toBe('é "x"');
    expect(await client.with({ bytes: true }).call('get', 'a')).toEqual(new TextEncoder().encode('é "x"'));
    expect(await client.call('set', binary, binary)).toBe('OK');
    expect(await client.call('get', binary)).toEqual(binary);
    expect(await client.call('keys')).toEqual(['a', binary]);
    const sums = await Promise.all(upTo(500).map(() => client.call<number>('incr', 'n')));
    expect(sums.sort((a, b) => a - b)).toEqual(upTo(500));
    for (const i of upTo(12)) expect(await client.with({ timeoutMs: timeoutMs + i }).call('get', 'n')).toBe('500');
    await expect(client.call('incr', 'a')).rejects.toMatchObject({ tag: 'Refused', known: 'not executed' });
    await expect(client.call('set', 'a', null)).rejects.toMatchObject(badArgument('null'));
    await expect(client.call('set', 'a', undefined as never)).rejects.toMatchObject(badArgument('2 is undefined'));
    await expect(client.call('set', 'a', new Map())).rejects.toMatchObject(badArgument('is a Map'));
    await expect(client.call('set', 'a')).rejects.toMatchObject(badArgument('set KEY VALUE'));
    await expect(client.call('toString')).rejects.toMatchObject(badArgument('use one of'));
    expect(client.operations.set).toEqual(['KEY', 'VALUE']);
    expect(client.operations).not.toHaveProperty('increment');
  });

  type Case = readonly [Options, ...(readonly [[string, ...(string | number)[]], unknown])[]];
  const few: Case[] = [
    [{ system: 'ironrsm', application: resolve('examples/bank.ts') }, [['request', 'deposit ann 5'], '5']],
    [
      { system: resolve('examples/mpcal/locksvc/cluster.yaml'), nodes: 2 },
      [['lock', 'a b'], true],
      [['holder'], 'a b'],
    ],
  ];
  const more: Case[] = [
    [{ system: 'vard' }, [['put', 'a', 1], null], [['get', 'a'], '1']],
    [{ system: 'primary-backup', nodes: 2 }, [['increment'], 1]],
    [{ system: 'lockserv-seqnum', nodes: 2 }, [['status'], { r1: { takesPart: true }, r2: { takesPart: true } }]],
    [
      { system: 'wormspace' },
      [['alloc', 0, 'me'], 'me'],
      [['write', 0, 'x'], 'x'],
      [
        ['write-batch', 0, 'y', 'z'],
        ['x', 'z'],
      ],
    ],
    [{ system: 'wormlog', roles: { r1: ['server', 'sequencer'] } }, [['append', 'x'], 0], [['read', 0], ['x']]],
    [
      { system: 'wormtx', roles: { r1: ['server', 'manager', 'coordinator'] } },
      [['deposit', 'r1/a', 5], 'committed'],
      [['balance', 'r1/a'], 5],
    ],
  ];
  it.for(sized(few, [...few, ...more]))('reaches %j', async ([options, ...calls]) => {
    const { client } = await start(options);
    for (const [words, result] of calls) expect(await client.call(...words)).toEqual(result);
  });

  it.each<Options>([
    ...campaignOnly({ system: resolve('examples/seats.ts') }),
    { system: 'ironrsm', application: `${resolve('examples/seats.ts')}#api` },
  ])('has a typed method for each request of a service, on $system', async (options) => {
    const { configFile } = await startCluster(options);
    const seats = closedAtEnd(await connect(configFile, { api, timeoutMs }));
    expectTypeOf(seats.with({}).cancel).toEqualTypeOf<(args: { readonly seat: number }) => Promise<boolean>>();
    expect(await seats.book({ seat: 7, guest: 'a "b"' })).toBe('ok');
    expect(await seats.with({}).list()).toEqual([{ seat: 7, guest: 'a "b"' }]);
    const taken = { tag: 'Refused', known: 'not executed', message: 'seat 7 is taken' };
    await expect(seats.book({ seat: 7, guest: 'c' })).rejects.toMatchObject(taken);
    await expect(seats.cancel({ seat: 501 })).rejects.toMatchObject(badArgument('"seat" of cancel'));
    await expect(seats.cancel(7 as never)).rejects.toMatchObject(badArgument('cancel({ seat })'));
    await expect(seats.call('cancel', 'x')).rejects.toMatchObject(badArgument('"seat" of cancel'));
    const untyped = closedAtEnd(await connect(configFile, { timeoutMs }));
    expect([await untyped.call('cancel', '7'), await untyped.call('list')]).toEqual([true, []]);
    await expect(connect(configFile, { api: register })).rejects.toThrow('the cluster runs seats');
  });

  it.runIf(isCampaign)('moves on from a node that has stopped, although writes stay with one node', async () => {
    const cluster = await startCluster({ system: resolve('examples/abd.ts'), nodes: 3 });
    const client = closedAtEnd(await connect(cluster.configFile, { api: register, timeoutMs }));
    await Promise.all(upTo(sized(4, 100)).map((i) => client.write({ value: `${i}` })));
    await cluster.node('r1').end('SIGKILL');
    await expect
      .poll(() => client.with({ timeoutMs: 500 }).write({ value: 'null' }), { timeout: timeoutMs })
      .toBe('ok');
    expect(await client.read()).toBe('null');
  });

  it("reaches a user's module with a key, and says what is known of each failure", async () => {
    const keyBeside = (configFile: string, name: string): string => join(dirname(configFile), `${name}.key`);
    const cluster = await startCluster({
      system: resolve('examples/handlers-store.ts'),
      keys: true,
      prepare: async ({ configFile }) => {
        const clients = `clients: { web: "${must(newKeyFile(keyBeside(configFile, 'web')))}" }`;
        writeFileSync(configFile, readFileSync(configFile, 'utf8').replace('clients: any', clients));
      },
    });
    const { configFile } = cluster;
    const keyFile = keyBeside(configFile, 'web');
    await expect(connect(configFile)).rejects.toThrow('as keyFile');
    const client = closedAtEnd(await connect(pathToFileURL(configFile), { keyFile, timeoutMs }));
    // Each put returns the previous value, so a lost or repeated one would show.
    const found = await Promise.all(upTo(200).map((i) => client.call('put', 'k', i)));
    expect(new Set([...found, await client.call('get', 'k')])).toEqual(new Set([null, ...upTo(200).map(String)]));
    await expect(client.call('get', 'k'.repeat(65))).rejects.toMatchObject(badArgument(''));
    await expect(client.call('get', Uint8Array.of(255))).rejects.toMatchObject(badArgument('UTF-8'));
    expect(await client.call('status')).toEqual({ r1: { takesPart: true } });

    const program = `import { connect } from 'ironkeel';
      const client = await connect(${JSON.stringify(configFile)}, ${JSON.stringify({ keyFile, timeoutMs })});
      await client.call('put', 'from', 'plain node');
      await client.close();`;
    await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program]);
    const elsewhere = join(dirname(configFile), 'elsewhere.yaml');
    writeFileSync(elsewhere, readFileSync(configFile, 'utf8').replace(/^system: .*/m, 'system: ./absent.ts'));
    await expect(connect(elsewhere, { keyFile })).rejects.toThrow('absent.ts does not exist');
    expect(must(readClusterConfig(elsewhere, store, keyFile)).system).toBe('handlers-store');
    const imported = closedAtEnd(await connect(elsewhere, { system: store, keyFile, timeoutMs }));
    expect(await imported.call('get', 'from')).toBe('plain node');

    must(newKeyFile(keyBeside(configFile, 'other')));
    const refused = closedAtEnd(await connect(configFile, { keyFile: keyBeside(configFile, 'other'), timeoutMs: 100 }));
    await expect.poll(() => refused.call('get', 'k').catch(String), { timeout: timeoutMs }).toMatch(/\bkey\b/);

    await cluster.node('r1').end('SIGKILL');
    const inFlight = client.tryCall('get', 'k');
    const late = client.with({ timeoutMs: 20 }).call('get', 'k');
    await expect(late).rejects.toBeInstanceOf(CallError);
    await expect(late).rejects.toMatchObject({ tag: 'Timeout', known: 'unknown' });
    await client.close();
    expect(await inFlight).toMatchObject({ left: { tag: 'Closed', known: 'unknown' } });
    expect(await client.tryCall('get', 'k')).toMatchObject({ left: { tag: 'Closed', known: 'not executed' } });
  });

  it('refuses a missing file, a wrong option and the wrong system', async () => {
    const file = 'examples/three-replicas.yaml';
    await expect(connect('absent.yaml')).rejects.toThrow(/absent\.yaml.*pass the path/);
    await expect(connect(file, { timeout: 1 } as never)).rejects.toThrow('no option "timeout"');
    await expect(connect(file, { timeoutMs: -1 })).rejects.toThrow('timeoutMs is -1');
    await expect(connect(file, { system: store })).rejects.toThrow('handlers-store');
  });
});
