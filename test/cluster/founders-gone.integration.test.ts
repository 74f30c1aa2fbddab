/** When all nodes with which a cluster began have left, clients that slept and gateways of later nodes go on. */
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { KvClient, RsmClient } from '../../src/replication/client/client.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { KvStoreClient } from '../../systems/ironkv/client/client.js';
import { isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { command, RawClient } from '../redis/raw-client.js';
import { addressesIn } from './kv-load.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const options = { cluster: 'test', lookMs: 50 };
const patient = { timeoutMs: 20_000 };
const key = Buffer.from('k');

const opened = <C extends { close(): Promise<void> }>(client: E.Either<string, C>): C => {
  if (E.isLeft(client)) throw new Error(client.left);
  onTestFinished(() => client.right.close());
  return client.right;
};

const systems = [
  {
    system: 'ironrsm\napplication: kv',
    counter: async (replicas: readonly EndPoint[]) => {
      const client = new KvClient(opened(await RsmClient.open({ ...options, replicas })));
      return (): Promise<unknown> => client.incr(key, patient);
    },
  },
  {
    system: 'ironkv',
    counter: async (hosts: readonly EndPoint[]) => {
      const client = opened(await KvStoreClient.open({ ...options, hosts }));
      return (): Promise<unknown> => client.increment(key, 1, patient);
    },
  },
];

it.runIf(isCampaign)('a simulated run makes progress after the sole initial replica is replaced and lost', async () => {
  const network = 'loss,duplicate,delay,reorder,corrupt,partition,one-way,clog';
  const faults = `${network},pause,crash,skew,jump,stranger,restart,power,disk`;
  const ended = await bench.run(
    'simulate',
    'ironrsm',
    '--changes',
    '--faults',
    faults,
    '--hold-version',
    '1',
    '--seed',
    '900574',
    '--runs',
    '1',
    '--jobs',
    '1',
  );
  expect(ended).toMatchObject({ code: 0, stdout: expect.stringContaining('from 1 members to 3 1') });
});

it.runIf(isCampaign)(
  'a simulated run makes progress if an IronKV host joins after all initial hosts have left',
  async () => {
    // The seed reaches that case with these faults and versions.
    const faults = faultNames.slice(0, faultNames.indexOf('disk') + 1).join();
    const run = ['--nodes', '2', '--seed', '1030', '--faults', faults, '--hold-version', '1'];
    const ended = await bench.run('simulate', 'ironkv', ...run, '--runs', '1', '--jobs', '1');
    expect(ended).toMatchObject({ code: 0, stdout: expect.stringContaining('host joined 2') });
  },
);

describe.each(systems)('a cluster of $system whose first node has left', ({ system, counter }) => {
  it.runIf(isCampaign)(
    "serves an idle client that knew only that node, and serves through the new node's gateway",
    async () => {
      const [administrator, port] = await bench.ports(2);
      const config = await bench.cluster(1, `system: ${system}\nadministrators: ["127.0.0.1:${administrator}"]\n`);
      const a = await bench.serve(config, 'a');
      const increment = await counter(addressesIn(config));
      expect(await increment()).toEqual(E.right(1));

      appendFileSync(config, `  - { id: b, address: "127.0.0.1:${port}", joined: true }\n`);
      const member = async (...words: readonly string[]) =>
        expect(await bench.run('member', ...words, '--config', config, '--timeout', '30000')).toMatchObject({
          code: 0,
        });
      const b = bench.startNode(config, 'b', '--resp', '0');
      await b.printed('"event":"returning"');
      await member('add', 'b');
      await b.printed('"event":"ready"');
      await sleep(10 * options.lookMs);
      await member('remove', 'a');
      await a.ended;

      expect.soft(await increment()).toEqual(E.right(2));
      const gateway = new RawClient(Number(/"resp":(\d+)/.exec(b.stderr)?.[1]));
      onTestFinished(() => void gateway.socket.destroy());
      await gateway.says(command('INCR', 'other'), ':1\r\n');
      await gateway.says(command('DBSIZE'), ':2\r\n');
    },
  );
});
