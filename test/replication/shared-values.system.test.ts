/** A deployed node stores each value once, and its judge still catches the host's faulty writes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/simulated-network.js';
import { loadCluster, nodeIn } from '../../src/cli/cluster-config.js';
import { BytesMap } from '../../src/protocol/maps/bytes-map.js';
import { KvClient, RsmClient } from '../../src/replication/client/client.js';
import { Executor } from '../../src/replication/host/executor.js';
import type { KvState } from '../../src/replication/shared/applications/kv.js';
import { E } from '../../src/spec/prelude.js';
import { clientSocketFor } from '../../src/system/cluster-file/cluster-file.js';
import type { RefusedStep } from '../../src/system/serve.js';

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
const withNode = async (engine: string, use: (client: KvClient) => Promise<unknown>): Promise<readonly string[]> => {
  const file = join(directory, 'cluster.yaml');
  writeFileSync(file, `cluster: c\nsystem: ${engine}\napplication: kv\nnodes: [{ id: a, address: '127.0.0.1:7001' }]`);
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
    await use(new KvClient(client));
    must(node.halt());
  } finally {
    await client.close();
    await node.close();
  }
  return refused;
};

it.each(['ironrsm', 'raft', 'wormpaxos'])(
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
