/** The checks of the contract. Each leaves a working cluster for the next one, except for the audit. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect } from 'vitest';
import { loadCluster } from '../../cluster/registry/cluster-config.js';
import type { Capability } from '../../define/capabilities.js';
import type { TypedSystem } from '../../define/define-system.js';
import { askConditions } from '../../operations/admin/ask-conditions.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import type { NodeProcess } from '../../tools/processes/node-process.js';
import { type ContractCluster, eventually, quotaBytes } from './cluster.js';
import { command } from './command.js';
import { RunningConnection } from './connection.js';
import { deadlines } from './deadlines.js';
import { redis } from './redis.js';

/** A test of a running cluster. */
export interface ContractCheck {
  readonly title: string;
  run(cluster: ContractCluster): Promise<void>;
}

/** A node's cluster ID and incarnation ID. A node that recovers from its data directory keeps both. */
const identityOf = (node: NodeProcess): readonly unknown[] => {
  const ready: Readonly<Record<string, unknown>> = { ...node.log().findLast(({ event }) => event === 'ready') };
  expect(ready).toMatchObject({ birth: expect.any(Number), life: expect.any(Number) });
  return [ready.birth, ready.life];
};

/** Every system recovers from its write-ahead log. */
export const recovery: ContractCheck = {
  title: 'recovers after a crash of all its nodes',
  run: async (cluster) => {
    const crashed = cluster.running;
    const identities = crashed.map(identityOf);
    await Promise.all(crashed.map((node) => node.end('SIGKILL')));
    const recovered = await Promise.all(crashed.map((node) => cluster.processes.restart(node)));
    await cluster.expectIntact();
    expect(recovered.map(identityOf)).toEqual(identities);
  },
};

/** Every system's journals refine its spec. This check stops the cluster. */
export const audit: ContractCheck = {
  title: 'stops cleanly, and its journals pass an audit',
  run: async ({ running, directory, subject }) => {
    await Promise.all(running.map((node) => node.end('SIGTERM')));
    for (const node of running)
      expect([node.exit?.code, node.log().at(-1)]).toMatchObject([0, { event: 'stopped', violations: 0 }]);
    const result = await command('audit', join(directory, 'journals'), '--system', subject.configured);
    expect(result).toMatchObject({ violations: 0, notKnown: [], stepsChecked: result.steps });
    expect(result.steps).toBeGreaterThan(0);
    expect(result.specSteps).toBeGreaterThanOrEqual(subject.specStepsMin ?? 0);
  },
};

/** The last node of a cluster that needs a quorum must send Sentinel clients elsewhere until its peers are back. */
const expectFailover = async (cluster: ContractCluster): Promise<void> => {
  const [node, others] = [cluster.node(0), cluster.running.slice(1)];
  const namesMaster = async (): Promise<boolean> =>
    (await redis(node, `SENTINEL get-master-addr-by-name ${cluster.processes.name}`)) === '*2';
  await eventually('the gateway names a master', namesMaster);
  const idle = connect(node.respPort ?? 0, '127.0.0.1').resume();
  try {
    await once(idle, 'connect');
    for (const other of others) other.pause();
    await eventually('the gateway without a quorum closes its connections', () => idle.closed);
    expect(await namesMaster(), 'a gateway without a quorum names a master').toBe(false);
  } finally {
    idle.destroy();
    for (const other of others) other.resume();
  }
  await eventually('the gateway names a master again', namesMaster);
};

/** How many members the system needs, by the health of its initial state. */
const quorumOf = async (cluster: ContractCluster): Promise<number> => {
  const { config, system } = await loadCluster(cluster.processes.configFile);
  const { constants, protocol, health } = (system as TypedSystem<ActionTypes & SystemTypes>).parts;
  const given = constants(config);
  if (E.isLeft(given)) throw new Error(given.left.join('; '));
  return health?.(protocol.init(given.right, cluster.node(0).address)).quorum ?? 1;
};

const gateway = async (cluster: ContractCluster): Promise<void> => {
  for (const [i, node] of cluster.running.entries()) {
    expect(await redis(node, `SET writer ${node.id}`)).toBe('+OK');
    expect(await redis(cluster.node(i - 1), 'GET writer')).toBe(node.id);
  }
  // A system that readmits nodes may learn its members only at the bootstrap.
  if (cluster.subject.has('rejoin') || (await quorumOf(cluster)) > 1) await expectFailover(cluster);
};

const ttls = async (cluster: ContractCluster): Promise<void> => {
  expect(await redis(cluster.node(0), 'SET brief 1 PX 200')).toBe('+OK');
  await eventually('the key expires', async () => (await redis(cluster.node(-1), 'GET brief')) === '$-1');
  await cluster.expectIntact();
};

const quota = async (cluster: ContractCluster): Promise<void> => {
  const ask = (request: string): Promise<string> => redis(cluster.node(-1), request);
  const refusal = "-OOM command not allowed when used memory > 'maxmemory'.";
  await eventually('the quota is in force', async () => {
    const reply = await ask(`SETRANGE ballast ${quotaBytes} x`);
    await ask('DEL ballast');
    return reply === refusal;
  });
  const value = 'x'.repeat(quotaBytes / 8);
  const length = quotaBytes - value.length;
  expect(await ask(`SETRANGE ballast ${length - 1} x`)).toBe(`:${length}`);
  for (const write of [`SET ballast2 ${value}`, `APPEND ballast ${value}`, `MSETNX ballast2 1 ballast3 ${value}`])
    expect(await ask(write)).toBe(refusal);
  if (cluster.subject.store !== undefined)
    await expect(cluster.run('client', 'set', 'ballast2', value)).rejects.toThrow('OOM');
  expect([await ask('STRLEN ballast'), await ask('EXISTS ballast2')]).toEqual([`:${length}`, ':0']);
  expect([await ask('DEL ballast'), await ask(`SET ballast2 ${value}`), await ask('DEL ballast2')]).toEqual([
    ':1',
    '+OK',
    ':1',
  ]);
  await cluster.expectIntact();
};

const snapshots = async (cluster: ContractCluster): Promise<void> => {
  const fileOf = ({ id }: NodeProcess): string => join(cluster.directory, `${id}.snapshot`);
  const system = ['--system', cluster.subject.configured];
  for (const node of cluster.running)
    await command('snapshot', 'save', ...system, '--data-dir', cluster.processes.dataDirOf(node) ?? '', fileOf(node));
  const restored = await cluster.restore(cluster.running.map(fileOf));
  try {
    await restored.expectIntact();
  } finally {
    await restored.stop();
  }
};

/** Stops the oldest node for a round. In a cluster of three, the newest one must then be a voting member. */
const expectNewestVotes = async (cluster: ContractCluster): Promise<void> => {
  const oldest = cluster.node(0);
  await oldest.end('SIGTERM');
  await cluster.expectIntact();
  await cluster.processes.restart(oldest);
};

const rejoin = async (cluster: ContractCluster): Promise<void> => {
  const lost = cluster.node(0);
  await lost.end('SIGTERM');
  await cluster.processes.join(lost.id).ready;
  await expectNewestVotes(cluster);
};

const startSpare = async (
  { processes }: ContractCluster,
  id = `r${processes.nodes.length + 1}`,
): Promise<NodeProcess> => {
  const node = processes.join(id);
  const earlierLines = node.log().length;
  await eventually(`node ${node.id} waits to be added`, () => {
    if (node.gone) throw new Error(`node ${node.id} exited:\n${node.logTail()}`);
    return node
      .log()
      .slice(earlierLines)
      .some(({ event }) => event === 'returning' || event === 'waiting');
  });
  // A node also logs `waiting` if its application is slow to load, before it has opened its socket.
  const { config } = await loadCluster(processes.configFile);
  await eventually(`node ${node.id} answers`, async () => {
    const survey = await askConditions(config, 250);
    return E.isRight(survey) && survey.right[config.nodes.findIndex((one) => one.id === id)] !== undefined;
  });
  return node;
};

const expectExit = async (removed: NodeProcess): Promise<void> => {
  await eventually(`the removed node ${removed.id} exits`, () => removed.gone);
  expect(removed.exit?.code).toBe(0);
};

const replace = async (cluster: ContractCluster, replaced: NodeProcess, added: NodeProcess): Promise<void> => {
  await cluster.run('member', 'replace', replaced.id, added.id);
  await added.ready;
};

const replaceInitialNodes = async (cluster: ContractCluster, connection: RunningConnection): Promise<void> => {
  const initial = cluster.running;
  const spares = await Promise.all(initial.map(() => startSpare(cluster)));
  await connection.expectServed();
  for (const [i, added] of spares.entries()) {
    const replaced = initial[i] as NodeProcess;
    if (initial.length === 1) {
      // The connection must discover the new node before the only node that it knows has left.
      await cluster.run('member', 'add', added.id);
      await connection.expectStatusOf(added);
      await cluster.run('member', 'remove', replaced.id);
    } else await replace(cluster, replaced, added);
    await connection.expectServed();
    await connection.expectStatusOf(added);
  }
  await Promise.all(initial.map(expectExit));
  await connection.expectServed();
};

const replaceGroup = async (cluster: ContractCluster, connection: RunningConnection): Promise<void> => {
  const firstGroup = cluster.running;
  const secondGroup = await startSpare(cluster);
  await cluster.run('group', 'add', 'g2');
  await secondGroup.ready;
  await cluster.run('group', 'remove', 'g1', '--move-keys');
  await connection.expectServed();
  await connection.expectStatusOf(secondGroup);
  await Promise.all(firstGroup.map((node) => node.end('SIGTERM')));
  await cluster.expectIntact();
  await connection.expectServed();
};

const membership = async (cluster: ContractCluster): Promise<void> => {
  const connection = await RunningConnection.open(cluster);
  try {
    const first = cluster.node(0);
    await replaceInitialNodes(cluster, connection);
    if (cluster.subject.has('rejoin')) {
      // A removed node returns at its address, with an empty data directory.
      const next = cluster.node(0);
      await replace(cluster, next, await startSpare(cluster, first.id));
      await expectExit(next);
    }
    // Only a system that keeps copies can serve without one of its nodes.
    await (cluster.subject.has('rejoin') ? expectNewestVotes(cluster) : cluster.expectIntact());
    const { groups, members } = cluster.subject.system;
    if (groups === true && members !== undefined) await replaceGroup(cluster, connection);
  } finally {
    await connection.close();
  }
};

/** The check of each capability, in the order in which they run. */
export const capabilityChecks: Readonly<Record<Capability, ContractCheck>> = {
  gateway: { title: 'serves Redis clients on every node that has a quorum', run: gateway },
  ttls: { title: 'expires a key, and keeps one whose TTL has not passed', run: ttls },
  quota: { title: 'refuses writes above its memory quota until keys are deleted', run: quota },
  deadlines: { title: 'never executes a write after its client timed out', run: deadlines },
  snapshots: { title: 'restores its snapshots into a new cluster', run: snapshots },
  rejoin: { title: 'readmits a node that lost its data directory', run: rejoin },
  membership: { title: 'replaces every initial node under a running connection', run: membership },
};
