/** The piece size with which a real node runs, and under which its WAL is replayed. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { loadCluster, nodeIn } from '../../src/cluster/registry/cluster-config.js';
import { E } from '../../src/spec/prelude.js';
import { defaultParameters } from '../../systems/ironkv/index.js';

const fail = (problem: unknown): never => expect.fail(JSON.stringify(problem));

it.each([
  { name: 'a host', keys: 128 },
  { name: 'a configured host', keys: 7, parameters: { delegateKeysMax: 7 } },
  { name: 'an audited host', keys: 24, isAudited: true },
  { name: 'a member of a group', keys: 24, group: 'g' },
])('the WAL of $name is written for pieces of $keys keys', async ({ keys, parameters, isAudited, group }) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [file, dataDir] = [join(directory, 'cluster.yaml'), join(directory, 'a')];
  const nodes = [{ id: 'a', address: '127.0.0.1:7001', group }];
  writeFileSync(file, JSON.stringify({ cluster: 'c', system: 'ironkv', nodes, parameters }));
  const { config, system } = await loadCluster(file);
  const network: SimulatedNetwork = new SimulatedNetwork((datagram) => setImmediate(() => network.deliver(datagram)));
  const options = {
    me: nodeIn(config, file, 'a').address,
    dgram: network.dgram,
    check: 'inline',
    understudy: false,
    dataDir,
    ...(isAudited && { journal: join(directory, 'journal') }),
    objection: () => undefined,
    onRefused: fail,
    onBirth: vi.fn(),
    onReturning: vi.fn(),
    onWaiting: vi.fn(),
    onExcluded: fail,
    onOtherBirth: fail,
    onStateNotWritten: fail,
  } as const;
  const node = await system.serve(config, options, 'host');
  if (E.isLeft(node)) return fail(node.left);
  node.right.halt();
  await node.right.close();
  const wal = readdirSync(dataDir).find((name) => name.endsWith('.journal')) ?? fail('no WAL');
  const [, listed] = /"parameters":(\{.*?\})/.exec(readFileSync(join(dataDir, wal), 'latin1')) ?? fail('no header');
  expect({ ...defaultParameters, ...JSON.parse(listed) }).toMatchObject({ delegateKeysMax: keys });
});
