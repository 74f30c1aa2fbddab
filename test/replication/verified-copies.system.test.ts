/** A copy of the state that differs from its original is never installed. */
import { describe, expect, it } from 'vitest';
import { type EndPoint, type HostTypes, PersistentMap, type SystemDefinition } from '../../src/index.js';
import { StateComparison } from '../../src/node/state-comparison.js';
import { digestOf } from '../../src/replication/shared/messages.js';
import { versionSource } from '../../src/spec/version-source.js';
import { ironkv } from '../../systems/ironkv/system.js';
import { ironkvReplicated } from '../../systems/ironkv-replicated/index.js';
import { raft, replicated } from '../../systems/raft/index.js';
import { client, judgedCluster, judgedNodes, replicas, roundMs } from './judged-cluster.js';

const value = new Uint8Array(2000).fill(7);
const parameters = { pieceBytesMax: 32_768, retainBytesMax: 4096 };

const engine = (name: string, version?: number) => async () => {
  const cluster = await judgedCluster(name, parameters, version);
  return {
    ...cluster,
    write: (n: number) => cluster.ask({ tag: 'set', key: Uint8Array.of(n), value, when: 'always' }),
  };
};

const definitionOf = async (system) => (await system.definition()) as SystemDefinition<HostTypes>;

const group = (system) => async () => {
  const cluster = judgedNodes(await definitionOf(system), parameters, { group: 'one' });
  cluster.toAll(versionSource, { tag: 'upgrade', version: ironkv.parts.versions?.current });
  cluster.toAll(client, { tag: 'open', nonce: 1 });
  cluster.run(500);
  const write = (seqno: number): void => {
    const command = { tag: 'set', key: Uint8Array.of(seqno), value, when: 'always' };
    const session = { number: 0, nonce: 1 };
    cluster.toAll(client, { tag: 'request', session, seqno, floor: seqno, until: 1e9, ordered: false, command });
  };
  return { ...cluster, write };
};

const machine = async () => {
  const apply = (rows, request) => ({ state: rows.set(rows.size, request), reply: new Uint8Array() });
  const cluster = judgedNodes(
    await definitionOf(raft({ name: 'rows', initial: PersistentMap.empty(), apply })),
    parameters,
  );
  return { ...cluster, write: (seqno: number) => cluster.toAll(client, { tag: 'request', seqno, body: value }) };
};

/** The piece that a faulty encoder would make: one stored value differs, in raw bytes or in base64. */
const altered = (piece) => {
  const bytes = Buffer.from(piece.bytes);
  const at = Math.max(bytes.indexOf(value.subarray(0, 100)), bytes.indexOf('BwcHBwcH'));
  if (at >= 0) bytes[at]++;
  return { ...piece, bytes, ...(piece.digest && { digest: digestOf(bytes) }) };
};

/** A follower has missed `writes` writes. The encoders of the first `faultySenders` that send it a copy are wrong. */
const lagging = async (start, writes: number, faultySenders: number) => {
  const cluster = await start();
  const { definition, nodes, stopped, run, write, health } = cluster;
  const leader = health(replicas[0])?.leader?.address;
  const receiver = nodes.findLast(({ me }) => me !== leader);
  const faulty = new Set<EndPoint>();
  const push = receiver.inbox.push.bind(receiver.inbox);
  receiver.inbox.push = ({ packet }) => {
    const isPiece = /^(statePiece|piece)$/.test(packet.message.tag);
    if (isPiece && faulty.size < faultySenders) faulty.add(packet.source);
    const message = isPiece && faulty.has(packet.source) ? altered(packet.message) : packet.message;
    return push({ packet: { ...packet, message }, bytes: definition.refinement.codec.encode(message) });
  };
  stopped.add(receiver.me);
  run(2000);
  for (let n = 1; n <= writes; n++, run()) write(n);
  run(2000);
  const goal = health(leader).applied.value;
  stopped.clear();
  const discarded = () => health(receiver.me).discardedCopies ?? [];
  /** The times at which the receiver discarded a copy. */
  const discardsMs: number[] = [];
  const catchUp = (): void => {
    for (let ms = 0; health(receiver.me).applied.value < goal; ms += roundMs, run()) {
      if (discarded().length > discardsMs.length) discardsMs.push(ms);
      if (ms > 60_000) throw new Error('the receiver has not caught up');
    }
  };
  return { ...cluster, receiver: receiver.me, faulty, discarded, discardsMs, catchUp };
};

describe.each([
  ['ironrsm', engine('ironrsm'), 10],
  ['raft', engine('raft'), 10],
  ['wormpaxos', engine('wormpaxos'), 10],
  ['a group of IronKV', group(ironkvReplicated), 10],
  ['a group with a small state', group(replicated(ironkv)), 10],
  ['a group with a split state', group(replicated(ironkv)), 40],
  ['a state machine with a small state', machine, 10],
  ['a state machine with a split state', machine, 40],
])('a receiver in %s', (_, start, writes) => {
  it('installs a right copy at once', async () => {
    const { catchUp, discarded, sent } = await lagging(start, writes, 0);
    catchUp();
    expect(discarded()).toEqual([]);
    expect(sent.some(({ message }) => /^(statePiece|piece)$/.test(message.tag))).toBe(true);
  });

  it('discards a wrong copy, and gets the state from another sender', async () => {
    const { catchUp, discarded, faulty } = await lagging(start, writes, 1);
    catchUp();
    expect(new Set(discarded().map(({ from, reason }) => `${from} ${reason}`))).toEqual(
      new Set([`${[...faulty][0]} differs`]),
    );
  });

  it('pauses between wrong copies, and stops if no sender has a right one', async () => {
    const { catchUp, discarded, discardsMs, receiver } = await lagging(start, writes, 2);
    expect(catchUp).toThrow(new RegExp(`COPY_DIFFERS: ${receiver} has discarded 6 copies of the state from \\S+ and `));
    for (const sender of replicas) {
      const times = discardsMs.filter((_ms, i) => discarded()[i].from === sender);
      for (let i = 1; i < times.length; i++)
        expect(times[i] - times[i - 1]).toBeGreaterThanOrEqual(1000 * 2 ** (i - 1));
    }
  });
});

it.each(['ironrsm', 'raft'])('%s sends no digest under protocol version 7, as release 0.7.0 expects', async (name) => {
  const { catchUp, sent } = await lagging(engine(name, 7), 10, 0);
  catchUp();
  const last = sent.findLast(({ message }) => /^(statePiece|piece)$/.test(message.tag)).message;
  expect([last.at.tag, last.next, last.stateDigest]).toEqual(['app', null, undefined]);
});

it('the members of a group compare their states, and only one that has lost a key stops', async () => {
  const { definition, nodes, run, write } = await group(ironkvReplicated)();
  for (let n = 1; n <= 5; n++, run()) write(n);
  run(500);
  const stopping = (states): boolean[] => {
    const members = states.map((state, i) => {
      const replica = () => definition.groupReplica(state);
      const send = (to, bytes) => members[replicas.indexOf(to)].receive(replicas[i], bytes);
      return new StateComparison({ birth: 1, peers: replica().peers, replica, send });
    });
    for (const member of members) member.stepped();
    return members.map((member) => member.tick() !== undefined);
  };
  const [a, b, c] = nodes.map(({ judge }) => judge.state);
  const inner = { ...c.machine.inner, table: c.machine.inner.table.delete('\x03') };
  expect(stopping([a, b, c])).toEqual([false, false, false]);
  expect(stopping([a, b, { ...c, machine: { ...c.machine, inner } }])).toEqual([false, false, true]);
});
