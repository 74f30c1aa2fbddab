/** Large states without a piece format of their own reach a lagging follower in bounded pieces. */
import { describe, expect, it } from 'vitest';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { steered } from '../../src/checks/simulator/steered.js';
import type { StateMachine } from '../../src/define/transformers/index.js';
import { type EndPoint, type HostTypes, PersistentMap, type SystemDefinition } from '../../src/index.js';
import { equalValues } from '../../src/refinement/index.js';
import { ironkv } from '../../systems/ironkv/system.js';
import { raft, replicated } from '../../systems/raft/index.js';
import type { WithConsensus } from '../../systems/raft/refinement/components.js';
import type { Cursor, Peered } from '../../systems/raft/shared/messages.js';
import { sized } from '../campaign-size.js';
import { client, judgedNodes, replicas } from '../replication/judged-cluster.js';

type Tenants = PersistentMap<string, PersistentMap<number, Uint8Array>>;

/** All its data is in one value of a map. */
const nested: StateMachine<Tenants> = {
  name: 'nested',
  initial: PersistentMap.empty(),
  apply: (tenants, request) => {
    const rows = tenants.get('one') ?? PersistentMap.empty();
    return { state: tenants.set('one', rows.set(rows.size, request)), reply: new Uint8Array() };
  },
};

const value = new Uint8Array(2000).fill(7);
const pieceBytesMax = 8192;

const kvWrite = (seqno: number) => {
  if (seqno === 1) return { tag: 'open', nonce: 1 };
  const command = { tag: 'set', key: Uint8Array.of(seqno), value, when: 'always' };
  return { tag: 'request', session: { number: 0, nonce: 1 }, seqno, floor: seqno, until: 1e9, ordered: false, command };
};

describe.each([
  ['raft(machine)', raft(nested), {}, (seqno: number) => ({ tag: 'request', seqno, body: value })],
  ['replicated(system)', replicated(ironkv), { group: 'one' }, kvWrite],
])('a large state of %s', (_, system, options, write) => {
  /** A cluster whose leader has just taken a snapshot for `receiver`. */
  const lagging = async () => {
    const definition = (await system.definition()) as unknown as SystemDefinition<HostTypes>;
    const cluster = judgedNodes(definition, { pieceBytesMax, retainBytesMax: 4096 }, options);
    const { nodes, stopped, sent, run, toAll, health } = cluster;
    const leader = health(replicas[0] as EndPoint)?.leader?.address as EndPoint;
    const receiver = replicas.findLast((address) => address !== leader) as EndPoint;
    const host = nodes[replicas.indexOf(leader)]?.host as unknown as WithConsensus;
    const { server } = host.consensus;
    stopped.add(receiver);
    for (let seqno = 1; seqno <= 60; seqno++, run()) toAll(client, write(seqno));
    run(500);
    stopped.clear();
    for (let i = 0; i < 40 && server.outbound === null; i++) run();
    const pieces = () => sent.flatMap(({ message }) => (message.tag === 'piece' ? [message as Peered<'piece'>] : []));
    const machines = () =>
      nodes.map(({ judge }) => (definition.refinement.trace.strip(judge.state) as { machine: unknown }).machine);
    return { ...cluster, leader, receiver, server, pieces, machines };
  };

  it('is never encoded as a whole, and its transfer reports progress', async () => {
    const { run, toAll, server, pieces, machines, health, leader } = await lagging();
    expect(server.outbound?.head).toHaveLength(0);
    toAll(client, write(61));
    run(500);
    expect(health(leader)?.transfers?.[0]?.doneBytes).toBeGreaterThan(0);
    run(2000);
    expect(pieces().filter(({ at, bytes }) => at.tag === 'head' && bytes.length > 0)).toEqual([]);
    expect(Math.max(...pieces().map(({ bytes }) => bytes.length))).toBeLessThan(2 * pieceBytesMax);
    expect(machines().map((machine) => equalValues(machine, machines()[0]))).toEqual([true, true, true]);
  });

  it('is also split by a leader without host code, while an earlier WAL replays as it was written', async () => {
    const { transitions, definition } = await lagging();
    const { protocol } = definition.refinement;
    const { before } = transitions.find(({ step }) => step.tag === 'takeSnapshot');
    const headBytes = (step) => protocol.step(before, step).value.state.raft.outbound.head.length;
    expect(protocol.stepsFor('takeSnapshot', before, undefined, 0).map(headBytes)).toEqual([0]);
    expect(headBytes(protocol.stepOf('takeSnapshot'))).toBeGreaterThan(100_000);
  });

  it('reaches a follower of release 0.4.0, which pulls every cursor as it is, as one text', async () => {
    const { run, deliver, stopped, leader, receiver, server, pieces } = await lagging();
    const whole = server.front.capture().head;
    stopped.add(receiver);
    const head: Uint8Array[] = [];
    for (let at: Cursor | null = { tag: 'head', offset: 0 }; at !== null;) {
      const message = { tag: 'pull', term: server.term, index: server.outbound?.index, at };
      deliver({ source: receiver, target: leader, message });
      run();
      const piece = pieces().find((one) => equalValues(one.at, message.at)) as Peered<'piece'>;
      head.push(piece.bytes);
      at = piece.next;
    }
    expect(Buffer.concat(head).equals(whole)).toBe(true);
  });
});

it('split images keep the invariants and decision rules under faults', { timeout: 300_000 }, async () => {
  const initial: Tenants = PersistentMap.of([['large', PersistentMap.of([[0, new Uint8Array(66_000)]])]]);
  const system = await raft({ ...nested, initial }).simulated();
  const compacting = steered(system, { parameters: { retainOpsMax: 1, pieceBytesMax: 32_768 } });
  let installs = 0;
  for (let seed = 1; seed <= 40 && installs < sized(1, 20); seed++) {
    const faults = ['partition', 'restart', 'duplicate'] as const;
    const { found, reached } = await simulate(compacting, { seed, steps: 600, nodes: 3, faults, tier: 'light' });
    expect(found && { ...found, seed, trace: [] }).toBeUndefined();
    installs += reached.install ?? 0;
  }
  expect(installs).toBeGreaterThan(0);
});
