/** Locks, watches and leases on real processes, through leader kills, a partition and a restore. */
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { portOf as udpPortOf } from '../../src/spec/endpoint.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';
import { expectHealthy } from '../quota/processes.js';
import { patiently, type Reply, type TestClient } from './client.js';
import { connect, gatewaysForTest, ironkeel, portOf, scratch } from './processes.js';

/** Clients that move on to the next node after any failure. */
class Workload {
  readonly tokens: number[] = [];
  readonly clients: TestClient[];
  isOver = false;
  overlaps = 0;
  #holders = 0;
  #turn = 0;
  #isClosed = false;

  constructor(clients: TestClient[]) {
    this.clients = clients;
    onTestFinished(() => {
      this.#isClosed = true;
    });
  }

  get #next(): TestClient {
    return this.clients[this.#turn++ % this.clients.length] as TestClient;
  }

  async call(name: string, request: object): Promise<Reply> {
    for (; !this.#isClosed; await sleep(20)) {
      const reply = await this.#next.call(name, request);
      if (!reply.error) return reply;
      expect(reply.error).toMatch(/^(1|13|14) /);
    }
    return new Promise(() => undefined);
  }

  watch(events: string[], startRevision = 2): void {
    if (this.#isClosed) return;
    const { call } = this.#next.stream('Watch/Watch', true);
    let next = startRevision;
    call.write({ createRequest: { key: '\0', rangeEnd: '\0', startRevision } });
    call.on('data', (reply: Reply) => {
      for (const { kv, type = 0 } of reply.events ?? []) {
        events.push(`${kv.modRevision} ${type} ${kv.key} ${kv.value}`);
        next = Number(kv.modRevision) + 1;
      }
    });
    call.on('error', () => {
      call.removeAllListeners('data');
      setTimeout(() => this.watch(events, next), 100);
    });
  }

  /** etcd's lock recipe: the oldest key holds the lock, and every other waits for the deletion of its predecessor. */
  async compete(key: string): Promise<void> {
    const { ID: lease } = await this.call('Lease/LeaseGrant', { TTL: 3600 });
    while (!this.isOver) {
      await this.call('KV/Put', { key, lease });
      const token = Number((await this.call('KV/Range', { key })).kvs?.[0]?.createRevision);
      const predecessor = {
        key: 'lock/',
        rangeEnd: 'lock0',
        maxCreateRevision: token - 1,
        sortTarget: 2,
        sortOrder: 2,
        limit: 1,
      };
      for (;;) {
        const { kvs, header } = await this.call('KV/Range', predecessor);
        if (kvs === undefined) break;
        const stream = this.#next.stream('Watch/Watch', true);
        await stream.ask(
          { createRequest: { key: kvs[0]?.key, startRevision: header?.revision, filters: [0] } },
          ({ events }) => events,
        );
        stream.call.cancel();
      }
      if (++this.#holders > 1) this.overlaps++;
      this.tokens.push(token);
      await this.call('KV/Put', { key: 'resource', value: String(token) });
      this.#holders--;
      await this.call('KV/DeleteRange', { key });
    }
  }

  async advances(): Promise<void> {
    const goal = this.tokens.length + sized(3, 25);
    await expect.poll(() => this.tokens.length, patiently).toBeGreaterThanOrEqual(goal);
  }

  async leader(): Promise<number> {
    const { leader } = await this.call('Maintenance/Status', {});
    const members = (await this.call('Cluster/MemberList', {})).members as readonly Reply[];
    return leader === undefined
      ? this.leader()
      : Number(String(members.find(({ ID }) => ID === leader)?.name).slice(1)) - 1;
  }
}

test.each(['ironrsm', ...campaignOnly('raft')])(
  'on %s, fencing tokens only grow and all watchers agree, through leader kills and a partition',
  async (system) => {
    const file = join(scratch(), 'partition.json');
    const hook = `${new URL('../../dist/src/cli/dev/partition-hook.js', import.meta.url)}?${new URLSearchParams({ file })}`;
    const cluster = await gatewaysForTest({ system, execArgv: ['--import', hook] });
    const members = cluster.replicas.map(udpPortOf);
    const isolate = (index: number): void => {
      writeFileSync(`${file}.new`, JSON.stringify({ members, isolated: members.filter((_, i) => i === index) }));
      renameSync(`${file}.new`, file);
    };
    const load = new Workload(await Promise.all(cluster.nodes.map((node) => connect(portOf(node)))));
    const watched = Array.from({ length: sized(12, 100) }, (): string[] => []);
    for (const events of watched) load.watch(events);
    const competitors = Promise.all(Array.from({ length: sized(5, 20) }, (_, i) => load.compete(`lock/${i}`)));
    for (let kills = 0; kills < sized(1, 2); kills++) {
      await load.advances();
      const index = await load.leader();
      const leader = cluster.nodes[index] as NodeProcess;
      await leader.end('SIGKILL');
      await load.advances();
      load.clients[index] = await connect(portOf(await cluster.restart(leader)));
    }

    const index = await load.leader();
    const cutOff = load.clients[index] as TestClient;
    const [strict, patient] = [cutOff.stream('Watch/Watch', true), cutOff.stream()];
    for (const stream of [strict, patient]) await stream.ask({ createRequest: { key: 'last' } });
    isolate(index);
    const noLeader = { error: '14 etcdserver: no leader' };
    await expect.poll(() => strict.replies.at(-1), patiently).toEqual(noLeader);
    await expect.poll(() => cutOff.call('KV/Range', { key: 'resource' }), patiently).toEqual(noLeader);
    expect(await cutOff.call('KV/Put', { key: 'refused' })).toEqual(noLeader);
    expect((await fetch(`http://127.0.0.1:${portOf(cluster.nodes[index] as NodeProcess)}/health`)).status).toBe(503);
    await load.advances();
    isolate(-1);

    load.isOver = true;
    await competitors;
    const last = Number((await load.call('KV/Put', { key: 'last' })).header?.revision);
    await expect
      .poll(() => watched.every(({ length }) => length >= last - 1) && patient.events.length > 0, patiently)
      .toBe(true);
    expect(watched[0]?.map((event) => Number.parseInt(event, 10))).toEqual(
      Array.from({ length: last - 1 }, (_, i) => i + 2),
    );
    for (const events of watched) expect(events).toEqual(watched[0]);
    expect(load.overlaps).toBe(0);
    expect(load.tokens).toEqual([...new Set(load.tokens)].sort((a, b) => a - b));
    expectHealthy(cluster.nodes);
  },
);

test.runIf(isCampaign)('history and leases survive a reboot and a restore into the other engine', async () => {
  const old = await gatewaysForTest({ nodes: 1 });
  const [snapshot, dataDir] = [join(scratch(), 'r1.snapshot'), old.dataDirOf(old.node('r1')) ?? ''];
  let client = await connect(portOf(old.node('r1')));
  await client.call('Lease/LeaseGrant', { ID: 7, TTL: 3600 });
  for (const value of ['1', '2']) await client.call('KV/Put', { key: 'k\0\xff', value, lease: 7 });
  await old.node('r1').end('SIGKILL');
  // Without this file the node assumes a reboot, and its clock leaps by weeks.
  rmSync(join(dataDir, 'clock.json'));
  client = await connect(portOf(await old.restart(old.node('r1'))));
  await client.call('KV/Put', { key: 'other' });
  await old.node('r1').end('SIGTERM');
  await ironkeel('snapshot', 'save', '--data-dir', dataDir, snapshot);
  const restored = await gatewaysForTest({
    nodes: 1,
    name: 'restored',
    system: 'raft',
    run: 'protocol',
    prepare: (node) =>
      ironkeel(
        'snapshot',
        'restore',
        '--config',
        node.configFile,
        '--node',
        node.id,
        '--data-dir',
        node.dataDir ?? '',
        '--bump-revision=0',
        snapshot,
      ),
  });
  client = await connect(portOf(restored.node('r1')));
  expect(Number((await client.call('Lease/LeaseTimeToLive', { ID: 7 })).TTL)).toBeGreaterThan(3000);
  await client.call('Lease/LeaseRevoke', { ID: 7 });
  const { events } = await client
    .stream()
    .ask({ createRequest: { key: 'k\0\xff', startRevision: 1 } }, (reply) => reply.events);
  expect(events?.map(({ kv }) => `${kv.modRevision} ${kv.value}`)).toEqual(['2 1', '3 2', '5 undefined']);
});
