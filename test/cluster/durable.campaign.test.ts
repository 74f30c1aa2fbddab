/** Nodes that are killed and started again, as a supervisor does. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { CounterClient } from '../../src/replication/client/client.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { RsmClient } from '../../systems/ironrsm/index.js';
import { campaignOnly } from '../campaign-size.js';
import { Bench, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const ids = ['a', 'b', 'c'];

const start = (config: string, id: string): Running =>
  bench.start(
    'serve',
    '--config',
    config,
    '--node',
    id,
    '--data-dir',
    `${bench.folder}/${id}`,
    '--trace-dir',
    bench.folder,
  );

it('durable nodes come back one after the other, and lose nothing that was answered', async () => {
  const config = await bench.cluster(3, 'system: ironrsm\napplication: counter\n');
  const nodes = new Map(ids.map((id) => [id, start(config, id)]));
  const allReady = () => Promise.all([...nodes.values()].map((node) => node.printed('"event":"ready"')));
  await allReady();
  const replicas = [...nodes.values()].map(({ stderr }) => endPoint(/"address":"([^"]+)"/.exec(stderr)?.[1] ?? ''));
  const opened = await RsmClient.open({ cluster: 'test', replicas });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const counter = new CounterClient(opened.right);
  let count = 0;
  const increment = async (times: number): Promise<void> => {
    for (let i = 0; i < times; i++) expect(await counter.increment({ timeoutMs: 60_000 })).toEqual(E.right(++count));
  };
  await increment(5);
  for (const signals of [
    ['SIGKILL', 'SIGTERM', 'SIGKILL'] as const,
    ...campaignOnly(['SIGTERM', 'SIGKILL', 'SIGTERM']),
  ])
    for (const [i, id] of ids.entries()) {
      nodes.get(id)?.child.kill(signals[i]);
      await nodes.get(id)?.ended;
      await increment(2);
      nodes.set(id, start(config, id));
      await nodes.get(id)?.printed('"event":"ready"');
    }
  await increment(3);
  await opened.right.close();
  for (const { child } of nodes.values()) child.kill('SIGTERM');
  for (const { ended } of nodes.values()) expect((await ended).code).toBe(0);
});
