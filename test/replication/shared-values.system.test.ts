/** A deployed node stores each value once, and its judge still catches the host's faulty writes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { loadCluster, nodeIn } from '../../src/cluster/registry/cluster-config.js';
import { grantRequest, putRequest, putResponse } from '../../src/etcd/api/messages.js';
import { commandOf, commandReply } from '../../src/etcd/store/commands.js';
import type { EtcdState } from '../../src/etcd/store/state.js';
import { clientSocketFor } from '../../src/operations/config/cluster-file.js';
import type { RefusedStep } from '../../src/operations/real-node/serve.js';
import { BytesMap } from '../../src/protocol/maps/bytes-map.js';
import { SharedOrderedMap } from '../../src/protocol/maps/shared-ordered-map.js';
import { KvClient, RsmClient } from '../../src/replication/client/client.js';
import { Executor } from '../../src/replication/host/executor.js';
import { type KvState, operationCodec } from '../../src/replication/shared/applications/kv.js';
import { E } from '../../src/spec/prelude.js';
import { campaignOnly } from '../campaign-size.js';

type Values = KvState['values'];

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
});
afterEach(() => void vi.restoreAllMocks());

const patient = { timeoutMs: 60_000 };
const fail = (problem: unknown): never => expect.fail(JSON.stringify(problem));
const must = <A>(result: E.Either<unknown, A>): A => (E.isRight(result) ? result.right : fail(result.left));
const bytesOf = (length: number, byte: number): Uint8Array => new Uint8Array(length).fill(byte);

/** Runs a durable node as `serve` does, and returns the codes of its refused steps. */
const withNode = async (
  engine: string,
  use: (client: KvClient, raw: RsmClient) => Promise<unknown>,
  application = 'kv',
): Promise<readonly string[]> => {
  const file = join(directory, 'cluster.yaml');
  writeFileSync(
    file,
    `cluster: c\nsystem: ${engine}\napplication: ${application}\nnodes: [{ id: a, address: '127.0.0.1:7001' }]`,
  );
  const { config, system } = await loadCluster(file);
  const me = nodeIn(config, file, 'a').address;
  const network: SimulatedNetwork = new SimulatedNetwork((datagram) => setImmediate(() => network.deliver(datagram)));
  const { dgram } = network;
  const refused: string[] = [];
  const options = {
    me,
    dgram,
    check: 'inline',
    understudy: true,
    dataDir: join(directory, 'a'),
    onRefused: ({ violation }: RefusedStep) => refused.push(violation.code),
    objection: () => undefined,
    onBirth: vi.fn(),
    onReturning: vi.fn(),
    onWaiting: vi.fn(),
    onExcluded: fail,
    onOtherBirth: fail,
    onStateNotWritten: fail,
  } as const;
  const node = must(await system.serve(config, options, 'host'));
  const client = must(await RsmClient.open({ ...clientSocketFor(config), replicas: [me], dgram }));
  try {
    await use(new KvClient(client), client);
    must(node.halt());
  } finally {
    await client.close();
    await node.close();
  }
  return refused;
};

it.each(['ironrsm', 'raft', ...campaignOnly('wormpaxos')])(
  '%s keeps one map for host and judge, also after a restart',
  async (engine) => {
    const adopt = vi.spyOn(BytesMap.prototype, 'adoptIfEqual');
    for (const keys of [1, 2]) {
      const refused = await withNode(engine, async (client) => {
        must(await client.set(Buffer.from(`k${keys}`), bytesOf(8, 1), patient));
        const [ofHost, ofJudge] = [adopt.mock.contexts.at(-1), adopt.mock.lastCall?.[0]];
        expect([ofJudge?.size, ofJudge === ofHost, ofJudge?.isSharedWith(ofHost)]).toEqual([keys, false, true]);
      });
      expect(refused).toEqual([]);
    }
  },
);

const faults: Record<string, (before: Values, after: Values, length: number) => Values> = {
  'a wrong value': (before, _, length) => before.put('k', bytesOf(length, 9)),
  'a wrong key': (before, _, length) => before.put('other', bytesOf(length, 2)),
  'a lost write': (before) => before,
  'an extra write': (_, after, length) => after.put('other', bytesOf(length, 9)),
};

it.each(Object.entries(faults).flatMap(([name, fault]) => [8, 2000].map((length) => ({ name, fault, length }))))(
  'refuses a step with $name of $length bytes, and goes on with the right values',
  async ({ fault, length }) => {
    const refused = await withNode('ironrsm', async (client) => {
      for (const key of ['k', 'other']) must(await client.set(Buffer.from(key), bytesOf(length, 1), patient));
      const { execute } = Executor.prototype;
      vi.spyOn(Executor.prototype, 'execute').mockImplementation(function (this: Executor, ...given) {
        const { values } = this.app as KvState;
        const requests = execute.apply(this, given);
        const after = this.app as KvState;
        if (after.values !== values) this.app = { ...after, values: fault(values, after.values, length) };
        return requests;
      });
      must(await client.set(Buffer.from('k'), bytesOf(length, 2), patient));
      expect(must(await client.get(Buffer.from('k'), patient))?.[0]).toBe(2);
      expect(must(await client.get(Buffer.from('other'), patient))?.[0]).toBe(1);
    });
    expect(refused).toEqual(['STATE_MISMATCH']);
  },
);

it('keeps one map of TTLs for host and judge, and refuses a step with a wrong one', async () => {
  const adopt = vi.spyOn(BytesMap, 'adoptCompanion');
  const refused = await withNode('ironrsm', async (_, client) => {
    const set = { tag: 'setWithTtl', key: Buffer.from('k'), value: bytesOf(1, 1), when: 'always' } as const;
    must(await client.request(operationCodec.encode({ ...set, ttlMs: 1e6 }), patient));
    const [ofHost, ofJudge] = adopt.mock.lastCall ?? fail('no call');
    expect([ofJudge.size, ofHost === ofJudge]).toEqual([1, false]);
    expect(Reflect.get(ofHost, 'trie')).toBe(Reflect.get(ofJudge, 'trie'));
    const { execute } = Executor.prototype;
    vi.spyOn(Executor.prototype, 'execute').mockImplementation(function (this: Executor, ...given) {
      const { ends } = this.app as KvState;
      const requests = execute.apply(this, given);
      const after = this.app as KvState;
      if (after.ends !== ends) this.app = { ...after, ends: ends.set('k', 1) };
      return requests;
    });
    must(await client.request(operationCodec.encode({ ...set, ttlMs: 2e6 }), patient));
  });
  expect(refused).toEqual(['STATE_MISMATCH']);
});

it('keeps one copy of the leases for host and judge, also after a restart', async () => {
  const adopt = vi.spyOn(SharedOrderedMap.prototype, 'adoptIfEqual');
  for (const id of ['1', '2']) {
    const use = async (_: KvClient, client: RsmClient): Promise<void> => {
      must(await client.request(commandOf('grant', grantRequest.encode({ id, ttl: 600 })), patient));
      must(await client.request(commandOf('put', putRequest.encode({ key: id, lease: id })), patient));
    };
    expect(await withNode('raft', use, 'etcd')).toEqual([]);
    const shared = adopt.mock.calls.flatMap(([map], i) => (map.isSharedWith(adopt.mock.contexts[i]) ? [...map] : []));
    expect(shared).toContainEqual([id, expect.objectContaining({ ttl: 600 })]);
    expect(shared).toContainEqual([expect.any(String), id]);
    expect(shared).toContainEqual([`${id} ${id}`, true]);
  }
});

/** Puts a one-byte value, and returns the previous one. */
type Swap = (key: string, byte: number) => Promise<number | undefined>;

const swapThrough =
  (client: RsmClient): Swap =>
  async (key, byte) => {
    const command = commandOf('put', putRequest.encode({ key, value: bytesOf(1, byte), prevKv: true }));
    const { body } = commandReply.decode(must(await client.request(command, patient)));
    return putResponse.decode(body).prevKv?.value[0];
  };

const withEtcd = (engine: string, use: (swap: Swap) => Promise<void>): Promise<readonly string[]> =>
  withNode(engine, (_, client) => use(swapThrough(client)), 'etcd');

it.each(['ironrsm', 'raft'])('%s keeps one etcd store for host and judge, also after a restart', async (engine) => {
  const adopt = vi.spyOn(SharedOrderedMap.prototype, 'adoptIfEqual');
  for (const start of [1, 2, 3]) {
    const refused = await withEtcd(engine, async (swap) => {
      await swap('k', 1);
      adopt.mockClear();
      expect(await swap('k', 2)).toBe(1);
      const shared = adopt.mock.calls
        .map(([ofJudge]) => ofJudge)
        .filter((ofJudge, i) => ofJudge !== adopt.mock.contexts[i] && ofJudge.isSharedWith(adopt.mock.contexts[i]));
      expect(shared.map(({ size }) => size)).toEqual([1, 2 * start - 1, 2 * start]);
    });
    expect(refused).toEqual([]);
  }
});

const corrupted = (into: EtcdState, key: string, { live }: EtcdState): Partial<EtcdState> => ({
  live: into.live.set(key, { ...(live.get(key) ?? fail(key)), value: bytesOf(1, 9) }),
});

it.each<[string, (before: EtcdState, after: EtcdState) => Partial<EtcdState>]>([
  ['a wrong value', (before, after) => corrupted(before, 'k', after)],
  ['a lost write', ({ live }) => ({ live })],
  ['a lost earlier version', ({ past }) => ({ past })],
  ['a lost event', ({ changes }) => ({ changes })],
  ['an extra write', (_, after) => corrupted(after, 'other', after)],
  ['an extra delete', (_, { live }) => ({ live: live.delete('other') })],
])('refuses a step with %s in the etcd store, and goes on with the right values', async (_, fault) => {
  const refused = await withEtcd('ironrsm', async (swap) => {
    for (const key of ['k', 'other']) await swap(key, 1);
    const { execute } = Executor.prototype;
    vi.spyOn(Executor.prototype, 'execute').mockImplementation(function (this: Executor, ...given) {
      const before = this.app as EtcdState;
      const requests = execute.apply(this, given);
      const after = this.app as EtcdState;
      if (before.revision === 3 && after.revision === 4) this.app = { ...after, ...fault(before, after) };
      return requests;
    });
    expect([await swap('k', 2), await swap('k', 3), await swap('other', 3)]).toEqual([1, 2, 1]);
  });
  expect(refused).toEqual(['STATE_MISMATCH']);
});
