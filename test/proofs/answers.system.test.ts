/** A link compares each answer to a client with the client's packet and with what was executed. */
import { beforeAll, describe, expect, it } from 'vitest';
import { readAnswer } from '../../src/replication/protocol/answers.js';
import { itemsOf, queueOf } from '../../src/replication/protocol/queue.js';
import { WaitingReads } from '../../src/replication/refinement/monitored-reads.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { textOfSession } from '../../systems/ironkv/shared/messages.js';
import { ironkv } from '../../systems/ironkv/system.js';
import { ironkvReplicated } from '../../systems/ironkv-replicated/index.js';
import { ironrsm } from '../../systems/ironrsm/system.js';
import { raftSystem } from '../../systems/raft/system.js';
import { monitoredSteps } from './monitored-steps.js';

const stranger = endPoint('10.9.9.9:9');
const sending = (tag: string) => (taken) => taken.sends[0]?.message.tag === tag;
let steps: Awaited<ReturnType<typeof monitoredSteps>>;

/** Why the monitor refuses `taken` if it sends only its first packet, with these changes. */
const altered = (taken, message: object, packet: object = {}) => {
  const [first] = taken.sends;
  return steps.refusalOf(taken, () => ({
    sends: [{ ...first, ...packet, message: { ...first.message, ...message } }],
  }));
};

describe.each([ironrsm, raftSystem])('the link of $name', (system) => {
  const unfounded = 'follows neither from an execution nor from the executed state';
  beforeAll(async () => {
    const systemOptions = { app: 'kv', changes: false };
    steps = await monitoredSteps(system, [{ seed: 1, nodes: 3, faults: [], systemOptions }]);
  });
  const execution = () => steps.find((taken) => taken.step.tag === 'execute' && sending('reply')(taken));

  /** The step in which the leader, just after `execution`, receives the packet that `ask` makes of that request. */
  const asking = (ask: (request) => object) => {
    const { host, after: before, sends } = execution();
    const [{ target: source, message: reply }] = sends;
    const isOfReply = (m) => m?.tag === 'request' && m.session === reply.session && m.seqno === reply.seqno;
    const { message } = steps.find(({ step }) => isOfReply(step.packet?.message)).step.packet;
    const packet = { source, target: host, message: ask(message) };
    const { protocol } = system.parts;
    const [step] = protocol.stepsFor(protocol.namesFor(packet)[0], before, packet, 0);
    const { state, sends: answers } = protocol.step(before, step).value;
    return { host, before, step, after: answers.length > 0 ? state : before, sends: answers };
  };

  it('refuses an answer that the execution has not given', () => {
    for (const message of [{ tag: 'refused', reason: 'TOO_LATE' }, { tag: 'ended', high: 0 }, { tag: 'noRoom' }])
      expect(altered(execution(), message)).toContain(unfounded);
  });

  it('refuses to tell a retry anything but its stored reply', () => {
    const retry = asking((request) => request);
    expect([retry.sends[0].message.tag, altered(retry, {})]).toEqual(['reply', undefined]);
    for (const reason of ['TOO_LATE', 'REQUEST_TOO_LARGE', 'SEQNO_REUSED', 'REPLY_GONE'])
      expect(altered(retry, { tag: 'refused', reason })).toContain(unfounded);
    for (const message of [{ tag: 'ended', high: null }, { value: Uint8Array.of(9) }, { seqno: 999 }, { time: 1 }])
      expect(altered(retry, message)).toContain(unfounded);
    expect(altered(retry, {}, { target: stranger })).toContain(unfounded);
  });

  it('refuses a stored reply for other bytes or for another token', () => {
    const { sends } = asking((request) => request);
    for (const change of [{ value: Uint8Array.of(9) }, { token: 1 }]) {
      const other = asking((request) => ({ ...request, ...change }));
      expect(steps.refusalOf(other, () => ({}))).toBeUndefined();
      expect(steps.refusalOf(other, () => ({ sends }))).toContain(unfounded);
    }
  });

  it('allows TOO_LATE only after the deadline of the request', () => {
    const late = asking((request) => ({ ...request, seqno: request.seqno + 999, until: 0 }));
    expect([late.sends[0].message.reason, altered(late, {})]).toEqual(['TOO_LATE', undefined]);
    const early = asking((request) => ({ ...request, seqno: request.seqno + 999, until: 2 ** 50 }));
    expect(steps.refusalOf(early, () => ({ sends: late.sends }))).toContain(unfounded);
  });

  it("refuses another client's session, and a status with other members", () => {
    const opened = asking(({ token }) => ({ tag: 'open', token, ordered: false, opener: '' }));
    expect(altered(opened, {})).toBeUndefined();
    expect(altered(opened, { session: opened.sends[0].message.session + 1 })).toContain(unfounded);
    const status = asking(() => ({ tag: 'statusRequest', nonce: 1 }));
    expect(altered(status, {})).toBeUndefined();
    expect(altered(status, { members: status.sends[0].message.members.slice(1) })).toContain(unfounded);
    for (const message of [{ belongs: false }, { sessions: 999 }])
      expect(altered(status, message)).toContain(unfounded);
  });

  it('refuses the result of another read, or of a read on another state', () => {
    const taken = steps.find(sending('answer'));
    const { before, sends } = taken;
    const [read] = itemsOf(before.reads.queue);
    const answering = (s, asked) =>
      steps.refusalOf(taken, () => ({ sends: [{ ...sends[0], message: readAnswer(s, asked) }] }));
    const stale = { ...before, executor: { ...before.executor, machine: { ...before.executor.machine } } };
    expect(answering(before, read)).toBeUndefined();
    expect(answering(stale, read)).toContain('not the result of its read');
    expect(answering(before, { ...read, value: new Uint8Array() })).toContain('not the result of its read');
    expect(answering(before, { ...read, number: read.number + 1 })).toContain('oldest waiting read');
  });

  it('refuses to queue another read than the one that has arrived', () => {
    const taken = steps.find(({ before, after }) => after.reads.queue.next > before.reads.queue.next);
    const { reads } = taken.after;
    const others = itemsOf(reads.queue).map((read) => ({ ...read, value: Uint8Array.of(9) }));
    const after = { ...taken.after, reads: { ...reads, queue: queueOf(reads.queue.first, others) } };
    expect(steps.refusalOf(taken, () => ({ after }))).toContain('not the one that has arrived');
  });
});

it('a read that has taken the place of an older one gets no answer', () => {
  const [older, newer] = [{ round: 1 }, { round: 2 }];
  const answering = (items: readonly object[]) => () => {
    const reads = new WaitingReads();
    const queue = queueOf(0, items);
    reads.follow(queueOf(0, [older]), queue, 0, () => true);
    reads.follow(queue, queueOf(1, [newer]), 1, () => true);
  };
  expect(answering([older, newer])).not.toThrow();
  expect(answering([{ ...newer, round: 1 }, newer])).toThrow('lost its place');
});

describe("IronKV's link refuses", () => {
  beforeAll(async () => {
    const run = { nodes: 3, faults: ['duplicate'], systemOptions: { busyAdministrators: true } };
    steps = await monitoredSteps(
      ironkv,
      [1, 2].map((seed) => ({ ...run, seed })),
    );
  });
  const write = () =>
    steps.find(
      ({ step, before, after }) =>
        step.tag === 'request' && before.table !== after.table && step.packet.message.command.tag === 'set',
    );
  const retry = () => ({ ...write(), before: write().after });
  const asking = (taken, change: object) => {
    const { packet } = taken.step;
    return { ...taken, step: { ...taken.step, packet: { ...packet, message: { ...packet.message, ...change } } } };
  };

  it('an answer for another client, session, request or time', () => {
    for (const taken of ['reply', 'refused', 'redirect'].map((tag) => steps.find(sending(tag)))) {
      const { session, seqno, time } = taken.sends[0].message;
      for (const message of [{ seqno: seqno + 1 }, { time: time + 1 }, { session: { ...session, nonce: 1 } }])
        expect(altered(taken, message)).toContain('names another');
      expect(altered(taken, {}, { target: stranger })).toContain('names another');
    }
  });

  it('anything but the recorded reply to a retry, and a second execution', () => {
    expect(altered(retry(), {})).toBeUndefined();
    expect(altered(retry(), { outcome: { tag: 'done', done: false } })).toContain('not the recorded one');
    for (const reason of [
      'KEY_TOO_LONG',
      'VALUE_TOO_LARGE',
      'OUT_OF_WINDOW',
      'SESSION_EXPIRED',
      'TOO_LATE',
      'OUT_OF_ORDER',
    ])
      expect(altered(asking(retry(), { until: 0, ordered: true }), { tag: 'refused', reason })).toContain('not true');
    expect(altered(retry(), { tag: 'redirect' })).toContain('its key or its record');
    const after = { ...write().after, table: write().before.table };
    expect(steps.refusalOf(retry(), () => ({ after }))).toContain('without a command or a move');
  });

  it('a write after its deadline, beyond a limit, or without a record', () => {
    const command = { ...write().step.packet.message.command, value: new Uint8Array(2 ** 24) };
    expect(altered(asking(write(), { command }), {})).toContain('exceeds a limit');
    expect(altered(asking(write(), { until: 0 }), {})).toContain('may have given up');
    const after = { ...write().after, sessions: write().before.sessions };
    expect(steps.refusalOf(write(), () => ({ after }))).toMatch(/is not recorded|out of turn/);
  });

  it("an ordered request out of turn, and the loss of an earlier write's record", () => {
    const { session, seqno } = write().step.packet.message;
    const { before, after } = write();
    const entry = after.sessions.get(textOfSession(session));
    const knowing = (known: object) => {
      const sessions = before.sessions.set(textOfSession(session), { ...entry, ...known });
      return { ...write(), before: { ...before, sessions } };
    };
    expect(altered(asking(knowing({ next: seqno + 1, records: [] }), { ordered: true }), {})).toContain('out of turn');
    const records = [...entry.records.filter((one) => one.seqno !== seqno), { ...entry.records[0], seqno: seqno + 9 }];
    expect(altered(knowing({ next: seqno, records }), {})).toContain('is not recorded');
  });

  it("a refusal that only the key's owner can give", () => {
    const late = steps.find(({ sends }) => sends[0]?.message.reason === 'TOO_LATE');
    const elsewhere = { ...late.before, map: [{ lo: '', host: (late.before.index + 1) % 3 }] };
    expect(steps.refusalOf(late, () => ({ before: elsewhere, after: elsewhere }))).toContain('not true');
    const horizons = late.before.horizons.map(() => 2 ** 40);
    const expiring = (s) => {
      const expired = { ...s, horizons };
      const sends = [{ ...late.sends[0], message: { ...late.sends[0].message, reason: 'SESSION_EXPIRED' } }];
      return steps.refusalOf(late, () => ({ before: expired, after: expired, sends }));
    };
    expect([expiring(late.before), expiring(elsewhere)]).toEqual([undefined, expect.stringContaining('not true')]);
  });

  it('the record of a write that was not executed, or that another session has sent', () => {
    const { step, before, after } = write();
    const name = textOfSession(step.packet.message.session);
    const entry = after.sessions.get(name);
    const invented = 'no host has executed';
    const recorded = { ...before, sessions: after.sessions };
    expect(steps.refusalOf(write(), () => ({ after: recorded, sends: [] }))).toContain(invented);
    const twice = { ...after, sessions: after.sessions.set('another', entry) };
    expect(steps.refusalOf(write(), () => ({ after: twice }))).toContain(invented);
    const later = { ...entry.records[0], seqno: 2 ** 40 };
    const also = (s, record) => {
      const { records = [], ...rest } = s.sessions.get(name) ?? { ...entry, floor: 0, next: 0, records: [] };
      return { ...s, sessions: s.sessions.set(name, { ...rest, records: [...records, record] }) };
    };
    const keeping = (record) =>
      steps.refusalOf(write(), () => ({ before: also(before, later), after: also(after, record) }));
    expect([keeping(later), keeping({ ...later })]).toEqual([undefined, expect.stringContaining('has changed')]);
  });

  it("a move that carries or delivers other records than a session's own", () => {
    const hasRecords = (m) => m?.body?.sessions?.some(({ records }) => records.length > 0);
    const sending = steps.find(({ step, sends }) => step.tag === 'delegate' && hasRecords(sends[0].message));
    const { body } = sending.sends[0].message;
    const renamed = (sessions) => sessions.map((one) => ({ ...one, session: { ...one.session, nonce: 1 } }));
    const other = { ...body, sessions: renamed(body.sessions) };
    const [key] = [...sending.after.unacked].find(([, kept]) => kept === body);
    const after = { ...sending.after, unacked: sending.after.unacked.set(key, other) };
    for (const carried of [other, body]) {
      const sends = [{ ...sending.sends[0], message: { ...sending.sends[0].message, body: carried } }];
      expect(steps.refusalOf(sending, () => ({ after, sends }))).toContain('carries other records');
    }
    const taken = steps.find(
      ({ step, before, after }) =>
        hasRecords(step.packet?.message) &&
        [...after.sessions].some(([name, { records }]) => records.length > 0 && !before.sessions.has(name)),
    );
    const told = taken.step.packet.message.body;
    expect(altered(asking(taken, { body: { ...told, sessions: renamed(told.sessions) } }), {})).toContain(
      'no host has',
    );
  });

  it('a session number that may be issued twice', () => {
    const taken = steps.find(sending('opened'));
    const after = { ...taken.after, counts: taken.before.counts };
    expect(steps.refusalOf(taken, () => ({ after }))).toContain('not a new one');
  });
});

it("a group's link refuses an answer from another state, or to another read", async () => {
  steps = await monitoredSteps(ironkvReplicated, [{ seed: 1, faults: [] }]);
  const taken = steps.find(({ step, sends }) => step.tag === 'answerRead' && sends.length > 0);
  const { machine, reads } = taken.before;
  const later = { ...machine, inner: { ...machine.inner } };
  const states = { before: { ...taken.before, machine: later }, after: { ...taken.after, machine: later } };
  expect(steps.refusalOf(taken, () => states)).toContain('not the result of its read');
  const others = itemsOf(reads).map((read) => ({ ...read, message: { ...read.message } }));
  const before = { ...taken.before, reads: queueOf(reads.first, others) };
  expect(steps.refusalOf(taken, () => ({ before }))).toContain('oldest waiting read');
});
