/** The monitors of IronKV, Raft and groups raise no alarm on correct nodes, and each check of their links can fail. */
import { beforeAll, describe, expect, it } from 'vitest';
import { reliable, seqNum } from '../../src/define/transformers/index.js';
import { Monitor } from '../../src/refinement/monitor/monitor.js';
import { Table } from '../../src/refinement/monitor/table.js';
import { execute } from '../../src/replication/protocol/executor.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';
import { ironkv } from '../../systems/ironkv/system.js';
import { ironkvReplicated } from '../../systems/ironkv-replicated/index.js';
import { lock } from '../../systems/lock/system.js';
import { truncatedAfter, withEntry } from '../../systems/raft/protocol/log.js';
import { raftSystem } from '../../systems/raft/system.js';
import { vard } from '../../systems/vard/index.js';
import { sized } from '../campaign-size.js';
import { monitoredSteps, simulateMonitored } from './monitored-steps.js';

const stranger = endPoint('10.9.9.9:9');
const sending = (tag: string) => (taken) => taken.sends.some(({ message }) => message.tag === tag);
const seeds = Array.from({ length: sized(1, 60) }, (_, i) => i + 1);

const systems = [ironkv, raftSystem, seqNum(lock), ...sized([], [vard, ironkvReplicated, reliable(lock)])];

describe.each(systems)('$name', (system) => {
  it.each(seeds)('may adopt any state of seed %i', async (seed) => {
    let steps = 0;
    const mistakes = new Set<string>();
    const run = { seed, changes: seed % 2 === 1, handOvers: seed % 3 === 0 };
    const { found } = await simulateMonitored(system, run, ({ host, after }, linked, link) => {
      if (++steps % 5 > 0) return;
      const { variables, adoptionMistakes } = new Monitor(link, linked.constants, host, after, undefined);
      for (const mistake of adoptionMistakes) mistakes.add(mistake);
      Object.assign(linked.variables, variables);
    });
    expect([found, ...mistakes]).toEqual([undefined]);
    expect(steps).toBeGreaterThan(20);
  });
});

const rowsOf = ({ variables }): number =>
  Object.values(variables).reduce<number>((sum, value) => sum + (value instanceof Table ? value.size : 0), 0);

it.each([
  ['ironkv', ironkv, ['deliver', 'ack', 'takeBack']],
  ['raft', raftSystem, ['append', 'appended', 'requestVote', 'voted', 'snapshot']],
])(
  'the monitor of %s neither refuses nor grows on stale, repeated and unauthorized packets',
  async (_, system, tags) => {
    const taken = [];
    let constants: unknown;
    await simulateMonitored(system, { seed: 1, nodes: 3, faults: [] }, (transition, linked) => {
      constants = linked.constants;
      taken.push(transition);
    });
    const { protocol, monitor: link } = system.parts;
    const { host, after } = taken.findLast(({ step }) => tags.includes(step.packet?.message.tag));
    const received = taken.filter((one) => one.host === host && tags.includes(one.step.packet?.message.tag));
    const forged = received.map(({ step }) => ({ ...step, packet: { ...step.packet, source: stranger } }));
    const monitor = new Monitor(link, constants, host, after, undefined);
    const rows = rowsOf(monitor);
    let before = after;
    for (const step of [...received.map((one) => one.step), ...forged]) {
      const next = protocol.step(before, step);
      if (O.isNone(next)) continue;
      const transition = { host, before, step, after: next.value.state, sends: next.value.sends };
      expect(monitor.follow([transition], protocol.consumes)).toEqual(E.right(undefined));
      before = transition.after;
    }
    expect(received.length).toBeGreaterThan(2);
    // The module keeps the last acknowledgement, request for a vote, and offer.
    expect(rowsOf(monitor)).toBeLessThanOrEqual(rows + 2);
  },
);

describe("IronKV's link refuses", () => {
  let steps: Awaited<ReturnType<typeof monitoredSteps>>;
  beforeAll(async () => {
    const run = { faults: [], systemOptions: { busyAdministrators: true } };
    steps = await monitoredSteps(
      ironkv,
      [1, 2, 3].map((seed) => ({ ...run, seed, nodes: 3 })),
    );
  });
  const pieceIn = ({ sends }) => sends.find(({ message }) => message.body?.pairs?.[0]?.value.length > 0)?.message.body;
  const cut = () => steps.find((taken) => taken.step.tag === 'delegate' && pieceIn(taken) !== undefined);
  const write = () => steps.find(({ step, before, after }) => step.tag === 'request' && before.table !== after.table);

  it('a change of a key that the command does not name', () => {
    const { after } = write();
    const table = after.table.set('another key', Uint8Array.of(1));
    expect(steps.refusalOf(write(), () => ({ after: { ...after, table } }))).toContain('without a command or a move');
  });

  it('a sender that keeps the keys or the range of a piece', () => {
    const { before, after } = cut();
    expect(steps.refusalOf(cut(), () => ({ after: { ...after, table: before.table } }))).toContain('stays behind');
    expect(steps.refusalOf(cut(), () => ({ after: { ...after, map: before.map } }))).toContain('protocol has owned');
  });

  it('an acknowledgement of a piece that the recipient does not keep', () => {
    const taken = steps.find(({ before, after }) => after.held.size > before.held.size);
    expect(steps.refusalOf(taken, () => ({ after: taken.before }))).toContain('the protocol has received');
  });

  it('a peer that counts as having left without its farewell', () => {
    const { after } = write();
    const hosts = after.roster.hosts.map((one, i) => (i === after.index ? one : { ...one, standing: 'left' }));
    const roster = { ...after.roster, hosts };
    expect(steps.refusalOf(write(), () => ({ after: { ...after, roster } }))).toContain('its farewell has not arrived');
  });

  it('a new host that counts as having left, here or in an introduction, and a roster that loses a host', () => {
    const { host, after } = write();
    const withHosts = (hosts) => ({ ...after.roster, hosts });
    const roster = withHosts([...after.roster.hosts, { address: stranger, key: '', standing: 'left' }]);
    expect(steps.refusalOf(write(), () => ({ after: { ...after, roster } }))).toContain('its farewell has not arrived');
    const shorter = { ...after, roster: withHosts(after.roster.hosts.slice(0, -1)) };
    expect(steps.refusalOf(write(), () => ({ after: shorter }))).toContain('has lost a host');
    const [[index, { sent }]] = after.peers;
    const message = { tag: 'deliver', seqno: sent + 1, body: { tag: 'introduce', roster, bounds: [] } };
    const sends = [...write().sends, { source: host, target: after.roster.hosts[index].address, message }];
    expect(steps.refusalOf(write(), () => ({ sends }))).toContain('is introduced as having left');
  });

  it('a sender that keeps the TTL of a moved key', () => {
    const { after } = cut();
    const ends = after.ends.set(Buffer.from(pieceIn(cut()).pairs[0].key).toString('latin1'), 1);
    expect(steps.refusalOf(cut(), () => ({ after: { ...after, ends } }))).toContain('TTL of a moved key');
  });

  it('a retransmitted piece whose bytes have changed', () => {
    const taken = cut();
    const resent = { ...taken, before: taken.after, step: { tag: 'resend' } };
    const { value } = pieceIn(taken).pairs[0];
    const monitor = new Monitor(
      ironkv.parts.monitor,
      taken.after.constants.configuration,
      taken.host,
      taken.after,
      undefined,
    );
    const isAllowed = () => E.isRight(monitor.follow([resent], ironkv.parts.protocol.consumes));
    expect(isAllowed()).toBe(true);
    value[0] ^= 1;
    expect(isAllowed()).toBe(false);
    value[0] ^= 1;
  });
});

describe("Raft's link refuses", () => {
  let steps: Awaited<ReturnType<typeof monitoredSteps>>;
  beforeAll(async () => {
    steps = await monitoredSteps(raftSystem, [{ seed: 1, nodes: 3, faults: [], systemOptions: { app: 'kv' } }]);
  });
  const entryIn = ({ sends }) => sends[0]?.message.entries?.[0];
  const execution = () => steps.find((taken) => taken.step.tag === 'execute' && sending('reply')(taken));
  const withRaft = ({ after }, change) => ({ after: { ...after, raft: { ...after.raft, ...change } } });

  it('an entry whose bytes have changed since it was appended', () => {
    const taken = steps.find((one) => entryIn(one)?.data.length > 0);
    const flipped = () => {
      entryIn(taken).data[0] ^= 1;
      return {};
    };
    expect(steps.refusalOf(taken, flipped)).toContain('is sent at index');
    flipped();
  });

  it('the execution of other bytes than those of the committed entry', () => {
    const { before, after } = execution();
    const decided = { ballot: null, batch: Uint8Array.of(1) };
    const { executor } = execute({ ...before, executor: { ...before.executor, decided } }, 0);
    expect(steps.refusalOf(execution(), () => ({ after: { ...after, executor } }))).toContain('is applied at index');
  });

  it('a log that stores another entry than the append has, or none', () => {
    const taken = steps.find(({ step, before, after }) => step.packet && after.raft.log.last > before.raft.log.last);
    const { log } = taken.after.raft;
    expect(steps.refusalOf(taken, () => withRaft(taken, { log: taken.before.raft.log }))).toContain('differs from');
    const entries = truncatedAfter(log, log.last - 1).entries.appended({ ...log.entries.get(log.last) });
    expect(steps.refusalOf(taken, () => withRaft(taken, { log: { ...log, entries } }))).toContain('not the one of');
  });

  it('a stored entry that is replaced without an append', () => {
    const { log } = execution().after.raft;
    const other = withEntry(truncatedAfter(log, log.last - 1), {
      ...log.entries.get(log.last),
      data: Uint8Array.of(9),
    });
    expect(steps.refusalOf(execution(), () => withRaft(execution(), { log: other }))).toContain('is stored at index');
  });

  it('a snapshot that is installed before its last piece, or not at all', () => {
    const { before, after } = execution();
    const installing = (at, executor) => () => ({
      before: { ...before, raft: { ...before.raft, inbound: { index: after.raft.applied, at } } },
      step: { tag: 'install' },
      after: { ...after, executor },
    });
    expect(steps.refusalOf(execution(), installing({}, after.executor))).toContain('a whole snapshot');
    expect(steps.refusalOf(execution(), installing(null, before.executor))).toContain('a whole snapshot');
  });

  it('a snapshot of an earlier state, and a piece without a snapshot', () => {
    const taken = execution();
    const { applied, configs } = taken.after.raft;
    const outbound = { index: applied, lastTerm: 1, config: configs[0], head: new Uint8Array(), app: undefined };
    expect(steps.refusalOf(taken, () => withRaft(taken, { outbound }))).toContain('the snapshot is not the state');
    const sends = [{ source: taken.host, target: stranger, message: { tag: 'piece', index: applied } }];
    expect(steps.refusalOf(taken, () => ({ sends }))).toContain('no snapshot of index');
    // A leader that resigns drops its snapshot in the step in which it last offers it.
    const before = { ...taken.before, raft: { ...taken.before.raft, outbound } };
    expect(steps.refusalOf(taken, () => ({ before, sends }))).toBeUndefined();
  });

  it('an answer to another read than the one whose barrier has passed', () => {
    const taken = steps.find(sending('answer'));
    const sends = taken.sends.map((packet) => ({ ...packet, target: stranger }));
    expect(steps.refusalOf(taken, () => ({ sends }))).toContain('oldest waiting read');
  });

  it('a vote, an entry or a new acknowledgement that would leave before the sync', () => {
    const { monitor: link } = raftSystem.parts;
    const waits = ({ before, sends: [{ target, message }] }) => link.waitsForDisk(before, target, () => message);
    const stores = ({ step, before, after }) => step.packet && after.raft.log.last > before.raft.log.last;
    const heartbeat = (taken) => taken.step.tag === 'heartbeat';
    expect([sending('voted'), entryIn, stores, heartbeat].map((test) => waits(steps.find(test)))).toEqual([
      true,
      true,
      true,
      false,
    ]);
  });

  it('a vote or an entry that would leave before the sync for a server that the log does not name yet', () => {
    const { monitor: link } = raftSystem.parts;
    for (const { before, sends } of [steps.find(sending('voted')), steps.find(entryIn)]) {
      const waits = (change) => link.waitsForDisk({ ...before, ...change }, stranger, () => sends[0].message);
      const { constants, raft } = before;
      const configuration = { ...constants.configuration, joined: [stranger] };
      expect(waits({})).toBe(false);
      expect(waits({ constants: { ...constants, configuration } })).toBe(true);
      expect(waits({ raft: { ...raft, introduced: [{ address: stranger, key: '' }] } })).toBe(true);
      expect(waits({ raft: { ...raft, lead: { ...raft.lead, peers: [{ address: stranger }] } } })).toBe(true);
    }
  });
});

it('the link of raft(stateMachine) refuses a reply or a state that no entry has produced', async () => {
  const steps = await monitoredSteps(vard, [{ seed: 1, nodes: 3, faults: [] }]);
  const taken = steps.find((one) => one.step.tag === 'execute' && sending('reply')(one));
  const sends = taken.sends.map((packet) => ({ ...packet, message: { ...packet.message } }));
  expect(steps.refusalOf(taken, () => ({ sends }))).toContain('was not executed');
  expect(steps.refusalOf(taken, () => ({ after: { ...taken.after } }))).toContain('not the result of applying');
  const before = { ...taken.before, machine: { ...taken.before.machine } };
  expect(steps.refusalOf(taken, () => ({ before }))).toContain('not the result of applying');
});

it("a group's link refuses a packet or a state that no entry has produced, and a relay before the sync", async () => {
  const steps = await monitoredSteps(ironkvReplicated, [{ seed: 1, faults: [] }]);
  const taken = steps.find((one) => one.step.tag === 'apply' && sending('reply')(one));
  const sends = taken.sends.map((packet) => ({ ...packet, target: stranger }));
  expect(steps.refusalOf(taken, () => ({ sends }))).toContain('no applied entry or read has sent');
  const relaying = steps.find(sending('relay'));
  const relays = relaying.sends.map((packet) => ({ ...packet, message: { ...packet.message, from: stranger } }));
  expect(steps.refusalOf(relaying, () => ({ sends: relays.slice(0, 1) }))).toContain('no applied entry or read');
  const waits = ({ before, sends: [{ target, message }] }) =>
    ironkvReplicated.parts.monitor.waitsForDisk(before, target, () => message);
  const firstIs = (tag: string) => steps.find(({ sends }) => sends[0]?.message.tag === tag);
  expect([waits(firstIs('relay')), waits(firstIs('reply')), waits(firstIs('voted'))]).toEqual([true, false, true]);
  const after = { ...taken.after, machine: { ...taken.after.machine } };
  expect(steps.refusalOf(taken, () => ({ after }))).toContain('not the result of applying');
});

it('a transformer refuses a change of the inner state in one of its own steps', async () => {
  const steps = await monitoredSteps(seqNum(lock), [{ seed: 1, nodes: 3, faults: [] }]);
  const taken = steps.find(({ before, after }) => before.inner !== after.inner);
  const step = { tag: 'ignore', packet: { source: stranger, target: taken.host, message: { tag: 'unknown' } } };
  expect(steps.refusalOf(taken, () => ({ step, sends: [] }))).toMatch(/without an inner step/);
});
