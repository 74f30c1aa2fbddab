/** A batch, a step of a host, and a step of the understudy each do a bounded amount of work. */

import { describe, expect, it } from 'vitest';
import { costlyCommands } from '../../src/checks/key-value/costly.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { overBudget } from '../../src/key-value/budget.js';
import type { Command } from '../../src/key-value/commands.js';
import { type KvOperation, operationCodec, operationReplyCodec } from '../../src/replication/shared/applications/kv.js';
import { joined } from '../../src/replication/shared/messages.js';
import { natMax } from '../../src/spec/nat.js';
import { versionSource } from '../../src/spec/version-source.js';
import { campaignOnly } from '../campaign-size.js';
import { client, judgedCluster, judgedNodes } from '../replication/judged-cluster.js';

const mebibyte = 2 ** 20;
const costly: KvOperation = { tag: 'all', expected: [], commands: costlyCommands(mebibyte) };
const overwrite = (key: string, at: number): Command => ({
  tag: 'overwrite',
  key: Buffer.from(key),
  at,
  value: Uint8Array.of(1),
});

const sessionOn = async (engine: string) => {
  const cluster = await judgedCluster(engine, {});
  const send = (seqno: number, ...operations: KvOperation[]): void => {
    const value = joined(operations.map((operation) => operationCodec.encode(operation)));
    cluster.toAll(client, { tag: 'request', session: 0, token: 1, seqno, floor: 1, until: natMax, value });
  };
  const replies = () =>
    new Map(cluster.sent.flatMap(({ message: m }) => (m.tag === 'reply' ? [[m.seqno, [...m.value]] as const] : [])));
  return { ...cluster, send, replies };
};

describe.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])('%s', (engine) => {
  it('drops the costly requests after the first of a batch, executes the cheap ones, and takes a retry', async () => {
    const { send, run, replies } = await sessionOn(engine);
    send(1, costly);
    send(2, costly);
    send(3, overwrite('small', 10));
    run(400);
    expect([...replies().keys()]).toEqual([1, 3]);
    send(2, costly);
    run(400);
    expect(replies().get(2)).toEqual([...joined([operationReplyCodec.encode(overBudget)])]);
  });

  it('executes none of the operations of a request that exceed its budget together', async () => {
    const { send, run, replies } = await sessionOn(engine);
    send(1, ...Array.from({ length: 40 }, (_, i) => overwrite(`key${i}`, mebibyte - 1)));
    run(400);
    expect(replies().get(1)).toEqual([]);
    send(2, { tag: 'size' });
    run(400);
    expect(replies().get(2)).toEqual([...joined([operationReplyCodec.encode({ tag: 'number', number: 0 })])]);
  });
});

describe.each(['ironrsm', 'raft'])('a lagging replica of %s', (engine) => {
  it.each([
    ['host', 'edits', overwrite('page', 0), 4],
    ['understudy', 'edits', overwrite('page', 0), 4],
    ['understudy', 'reads', { tag: 'get', key: Buffer.from('page') } as const, 5],
  ])('ends a step of the %s after 4 MiB of %s', async (actor, _, command, batchesMax) => {
    const { ask, run, nodes, stopped, sent, definition } = await judgedCluster(engine, {});
    ask({ tag: 'set', key: Buffer.from('page'), value: new Uint8Array(1_000_000), when: 'always' });
    run(500);
    const leader = sent.findLast(({ message }) => message.tag === 'reply')?.source;
    const node = nodes.find(({ me }) => me !== leader) as (typeof nodes)[number];
    if (actor === 'understudy') {
      node.host = definition.understudy?.(node.me, node.judge.state);
      const judge = node.judge.judge.bind(node.judge);
      node.judge.judge = (record) => judge(record, undefined);
    }
    const executed = (): number => node.judge.state.executor.opsComplete;
    stopped.add(node.me);
    for (let i = 0; i < 12; i++) {
      ask(command);
      run(200);
    }
    stopped.clear();
    const steps = Array.from({ length: 60 }, () => {
      const before = executed();
      run();
      return executed() - before;
    });
    expect(steps.reduce((sum, count) => sum + count)).toBeGreaterThanOrEqual(12);
    expect(Math.max(...steps)).toBe(batchesMax);
  });
});

it('the judge keeps the states before only 4 MiB of work for its trace', async () => {
  const { ask, run, nodes } = await judgedCluster('raft', {});
  ask(overwrite('page', mebibyte - 1));
  for (let i = 0; i < 12; i++) {
    ask(overwrite('page', i));
    run(100);
  }
  for (const { judge } of nodes) {
    const { executor } = judge.base(64).state;
    expect(judge.state.executor.opsComplete - executor.opsComplete).toBeLessThanOrEqual(4);
  }
});

describe.each([['ironkv', undefined], ...campaignOnly(['ironkv-replicated', 'g'])])('%s', (name, group) => {
  it.each(['host', 'understudy'])('copies at most 4 MiB and one more value in a step of the %s', async (actor) => {
    const definition = await (await systemNamed(name))?.definition();
    const { nodes, toAll, run, sent } = judgedNodes(definition, {}, { group });
    const innerOf = (node: (typeof nodes)[number]) => node.judge.state.machine?.inner ?? node.judge.state;
    toAll(versionSource, { tag: 'upgrade', version: 5 });
    toAll(client, { tag: 'open', nonce: 1 });
    run(1000);
    for (const node of actor === 'understudy' ? nodes : []) {
      node.host = definition.understudy(node.me, node.judge.state);
      const judge = node.judge.judge.bind(node.judge);
      node.judge.judge = (record) => judge(record, undefined);
    }
    const { session } = sent.find(({ message }) => message.tag === 'opened').message;
    // The value is not in the table yet when the overwrites arrive.
    const commands = [overwrite('page', 3 * mebibyte), ...Array.from({ length: 12 }, () => overwrite('page', 0))];
    for (const [seqno, command] of commands.entries())
      toAll(client, { tag: 'request', session, seqno, floor: 0, until: natMax, ordered: false, command });
    const executed = (): number[] =>
      nodes.map((node) => [...innerOf(node).sessions.values()].flatMap(({ records }) => records).length);
    const steps = Array.from({ length: 60 }, () => {
      const before = executed();
      run();
      return Math.max(...executed().map((count, i) => count - (before[i] as number)));
    });
    expect(executed()[0]).toBe(commands.length);
    expect(Math.max(...steps)).toBeLessThanOrEqual(2);
  });
});

it('a group queues, logs and applies a large request in three steps', async () => {
  const definition = await (await systemNamed('ironkv-replicated'))?.definition();
  const { nodes, toAll, run, sent } = judgedNodes(definition, {}, { group: 'g' });
  toAll(client, { tag: 'open', nonce: 1 });
  run(1000);
  const { session } = sent.find(({ message }) => message.tag === 'opened').message;
  const { host, judge } = nodes.find(({ host }) => host.consensus.server.lead !== null);
  const command = { tag: 'set', key: Buffer.from('page'), value: new Uint8Array(5 * mebibyte), when: 'always' };
  toAll(client, { tag: 'request', session, seqno: 0, floor: 0, until: natMax, ordered: false, command });
  const stages = Array.from({ length: 30 }, () => {
    run();
    return judge.state.machine.inner.table.has('page') ? 'applied' : host.intake.queue.length > 0 ? 'queued' : 'logged';
  });
  expect([...new Set(stages)]).toEqual(['queued', 'logged', 'applied']);
});
