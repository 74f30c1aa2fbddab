/** One of five replicas under its judge and monitor, with a scripted disk and the packets of correct peers. */
import { expect, it, vi } from 'vitest';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import { Inbox } from '../../src/network/inbox.js';
import { NodeJudge } from '../../src/node/node-judge.js';
import { Monitor } from '../../src/refinement/monitor/monitor.js';
import { bootSource } from '../../src/spec/boot.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { ironrsmConstants } from '../../systems/ironrsm/nodes.js';
import { ironrsmDefinition } from '../../systems/ironrsm/refinement/host.js';
import { restartInput } from '../../systems/ironrsm/shared/early.js';

const replicas = [0, 1, 2, 3, 4].map((i) => endPoint(`10.0.0.${i + 1}:7000`));
const [me, client] = [replicas[1], endPoint('10.0.1.1:9000')];
const ballot = { seqno: 1, proposer: 1 };
const { protocol, codec } = ironrsmDefinition.refinement;
const nodes = replicas.map((address) => ({ id: address, address }));
const constants = ironrsmConstants({ application: 'kv', nodes, parameters: {} }).right;

const inVersion7 = () => {
  const state = protocol.init(constants, me);
  const { machine } = state.executor;
  const membership = { ...machine.membership, version: 7 };
  return { ...state, executor: { ...state.executor, machine: { ...machine, membership } } };
};

const newReplica = (state = inVersion7(), definition = ironrsmDefinition) => {
  const judge = new NodeJudge({ definition, me, constants, hostConstants: constants, thoroughness: 'full' });
  judge.start(state);
  judge.monitor.start(state, undefined, 1, { onResumed: vi.fn(), onWarning: vi.fn() });
  const disk = { step: 0, durableStep: 0, pendingMs: 0 };
  judge.monitor.durableStep = () => disk.durableStep;
  const early = judge.earlyRequests && {
    step: () => disk.step,
    durableStep: () => disk.durableStep,
    recentSyncMs: () => 5,
    pendingSyncMs: () => disk.pendingMs,
    wakeAfterSync: vi.fn(),
  };
  const inbox = new Inbox(99);
  const records = [];
  const io = new PhasedStepIo({ me, inbox, codec, ghost: true, nowMs: () => 1, early });
  /** Syncs the earlier steps, and takes one. Returns its violation, or the requests that it sent. */
  const step = (...packets) => {
    disk.durableStep = disk.step;
    for (const [source, message] of packets)
      inbox.push({ packet: { source, target: me, message }, bytes: codec.encode(message) });
    judge.actor.next(io.begin(++disk.step));
    const record = io.finish();
    const sent = record.events.flatMap((event) =>
      event.tag === 'send' ? `${event.settled ? 'early ' : ''}${codec.decode(event.bytes).right.tag}` : [],
    );
    const verdict = judge.judge(record);
    records.push({ events: record.events, taken: verdict.right });
    return verdict.left?.code ?? [...new Set(sent)].filter((tag) => /2a|confirm$/.test(tag)).join();
  };
  return { judge, disk, step, records };
};

const open = (token: number) => [client, { tag: 'open', token, ordered: false, opener: '' }];
const read = (number: number) => [client, { tag: 'read', reader: 1, number, value: Uint8Array.of(0) }];
const newView = [replicas[0], { tag: 'heartbeat', view: ballot, suspicious: false, opsComplete: 0 }];
const promise = { tag: '1b', ballot, sentMs: 1, time: 0, truncationPoint: 0, votes: [] };
const promises = [0, 3, 4].map((i) => [replicas[i], promise]);

const newLeader = (definition = ironrsmDefinition) => {
  const replica = newReplica(inVersion7(), definition);
  replica.step(newView);
  replica.step(...promises);
  return replica;
};

it('sends requests early, but not once its disk has stalled for a second', () => {
  const { step, disk } = newLeader();
  expect(step(open(1), read(1))).toBe('early 2a,early confirm');
  disk.pendingMs = 1001;
  expect(step(read(2))).toBe('confirm');
  const stalled = newLeader();
  stalled.disk.pendingMs = 1001;
  expect(stalled.step(open(1))).toBe('2a');
});

it('is not refused if it leads without its own promise', () => {
  const { step } = newReplica();
  step([replicas[2], { tag: '1a', ballot: { seqno: 1, proposer: 2 }, sentMs: 0 }]);
  step(newView, open(1));
  expect(step(...promises)).toBe('2a');
  expect(step(read(1))).toBe('early confirm');
});

it('is not refused by a monitor that adopts its state while it leads', () => {
  const { step, judge } = newLeader();
  judge.monitor.start(judge.state, undefined, 1, { onResumed: vi.fn(), onWarning: vi.fn() });
  expect(step(read(1))).toBe('early confirm');
});

it('is not refused by the replay of a trace with an early request', () => {
  const { step, judge, records } = newLeader();
  const replayed = new Monitor(ironrsmDefinition.monitor, constants, me, judge.state, undefined);
  expect(step(open(1), read(1))).toBe('early 2a,early confirm');
  const { events, taken } = records.at(-1);
  expect(replayed.check(events, taken, ironrsmDefinition.refinement).left).toBeUndefined();
});

it('passes its leadership on after a restart, and is refused if it does not hear of it', () => {
  const [told, untold] = [0, 1].map(() => newReplica(newLeader().judge.state));
  for (const { judge } of [told, untold]) judge.monitor.restarted();
  expect(told.step([bootSource, restartInput], open(1))).toBe('');
  expect(told.judge.state.election.view).toEqual({ seqno: 1, proposer: 2 });
  expect(untold.step([client, restartInput], open(1))).toBe('MONITOR_REFUSED');
});

it('keeps its ballot, and sends nothing early, in a definition without earlyRequests', () => {
  const definition = { ...ironrsmDefinition, earlyRequests: undefined };
  const { judge, step } = newReplica(newLeader(definition).judge.state, definition);
  judge.monitor.restarted();
  expect(step(open(1), read(1))).toBe('2a,confirm');
});
