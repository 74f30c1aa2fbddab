/** Engines serve the same clients and restore each other's snapshots, but share no cluster and no data directory. */
import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { CounterClient, RsmClient } from '../../src/replication/index.js';
import { E } from '../../src/spec/prelude.js';
import { Bench } from '../cli/command-line.js';
import { DurableClusters, end } from '../cluster/durable-clusters.js';
import { addressesIn } from '../cluster/kv-load.js';

let bench: Bench;
let clusters: DurableClusters;
let saved: readonly string[];

const counterOn = (engine: string): string => `system: ${engine}\napplication: counter\n`;

/** Starts the only node of `cluster`, increments its counter, and returns the count and a snapshot. */
const incremented = async (cluster: string): Promise<readonly [unknown, readonly string[]]> => {
  const nodes = await clusters.serve(cluster, 'a');
  const opened = await RsmClient.open({ cluster, replicas: addressesIn(clusters.configOf(cluster)) });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const count = await new CounterClient(opened.right).increment({ timeoutMs: 60_000 });
  await opened.right.close();
  await end(nodes, 'SIGKILL');
  return [count, await clusters.save(cluster, 'a')];
};

/** The configuration of `cluster` with another engine. */
const withEngine = (cluster: string, engine: string): string =>
  bench.file('other.yaml', readFileSync(clusters.configOf(cluster), 'utf8').replace('ironrsm', engine));

beforeAll(async () => {
  bench = new Bench();
  clusters = new DurableClusters(bench);
  await clusters.add('first', 1, counterOn('ironrsm'));
  [, saved] = await incremented('first');
}, 120_000);
afterAll(() => bench.clean());

it('restores a snapshot of one engine into another, and back', async () => {
  let files = saved;
  for (const [i, engine] of ['raft', 'wormpaxos', 'ironrsm'].entries()) {
    await clusters.add(engine, 1, counterOn(engine));
    await clusters.restoreAll(engine, 'a', files);
    const [count, next] = await incremented(engine);
    expect([engine, count]).toEqual([engine, E.right(i + 2)]);
    files = next;
  }
}, 240_000);

it.each(['raft', 'wormpaxos'])(
  '%s refuses the data directory of IronRSM in one sentence, and leaves it unchanged',
  async (engine) => {
    const directory = clusters.folderOf('first', 'a');
    const held = () => readdirSync(directory).map((name) => [name, readFileSync(`${directory}/${name}`, 'latin1')]);
    const before = held();
    const flags = ['--config', withEngine('first', engine), '--node', 'a', '--data-dir', directory];
    const { code, stderr } = await bench.start('serve', ...flags).ended;
    expect(stderr).toMatch(new RegExp(`^ironkeel: [^\\n]*ironrsm[^\\n]*${engine}[^\\n]*\\.\\n$`));
    expect(code).toBe(2);
    expect(held()).toEqual(before);
  },
  120_000,
);

it('tells a node that the others run another engine', async () => {
  await clusters.add('mixed', 2, counterOn('ironrsm'));
  const nodes = [bench.startNode(clusters.configOf('mixed'), 'a'), bench.startNode(withEngine('mixed', 'raft'), 'b')];
  await Promise.any(nodes.map((node) => node.printed('runs another system')));
  await end(nodes, 'SIGKILL');
  for (const { ended } of nodes) expect((await ended).stderr).not.toContain('"event":"ready"');
}, 120_000);
