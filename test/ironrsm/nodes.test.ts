/** A replica without host code: what its protocol leaves open it decides as a host would. */
import { describe, expect, it } from 'vitest';
import { afterOthers } from '../../src/host/host.js';
import type { StepIo } from '../../src/host/step/step-io.js';
import { alone } from '../../src/refinement/run/alone.js';
import { putOffMax } from '../../src/refinement/run/protocol-runner.js';
import { digestOf } from '../../src/replication/shared/requests.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { natMax } from '../../src/spec/nat.js';
import type { Packet } from '../../src/spec/packet.js';
import { ironrsmNodes } from '../../systems/ironrsm/nodes.js';
import { whomToAsk } from '../../systems/ironrsm/protocol/choices.js';
import { ironrsmProtocol, type Replica } from '../../systems/ironrsm/protocol/protocol.js';
import { type Configuration, defaultParameters, type Parameters } from '../../systems/ironrsm/shared/configuration.js';
import { batchCodec, type Message, type RsmMessage } from '../../systems/ironrsm/shared/messages.js';
import { anyRecorder, clientAt, replicaAt } from './recorder.js';
import { RecordingIo } from './recording-io.js';

const configurationOf = (size: number, parameters: Partial<Parameters> = {}): Configuration => ({
  replicas: Array.from({ length: size }, (_, i) => replicaAt(i)),
  app: anyRecorder,
  parameters: { ...defaultParameters, ...parameters },
});

const me = replicaAt(0);

/** The first replica of a cluster, which takes messages of a client. */
const replicaOf = (size: number, parameters: Partial<Parameters> = {}, client = clientAt(0)) => {
  const host = alone(ironrsmNodes).createHost(configurationOf(size, parameters), me);
  const stepAt = (nowMs: number, ...messages: readonly RsmMessage[]): RecordingIo => {
    const inbox = messages.map((message): Packet<RsmMessage> => ({ source: client, target: me, message }));
    const io = new RecordingIo(me, inbox, nowMs);
    host.next(io as StepIo<RsmMessage, never>);
    return io;
  };
  return { host, stepAt };
};

const request = (seqno: number, bytes: number): Message<'request'> => {
  const value = new Uint8Array(bytes);
  return { tag: 'request', session: 0, token: natMax, seqno, floor: 1, until: natMax, value };
};

/** The batches that a step proposed. */
const proposed = (io: RecordingIo): readonly Uint8Array[] =>
  io.toSelf.flatMap((m) => (m.tag === '2a' ? [m.batch] : []));

describe('a replica without host code', () => {
  it('sleeps from one timer to the next while nothing happens', () => {
    const { host, stepAt } = replicaOf(3);
    const { heartbeatPeriodMs, retransmitPeriodMs, viewTimeoutMs } = defaultParameters;
    const endMs = 10 * viewTimeoutMs;
    let steps = 0;
    for (let nowMs = 0; nowMs < endMs; nowMs = host.wakeAtMs()) {
      expect(stepAt(nowMs).actions.length).toBeGreaterThan(0);
      expect(host.wakeAtMs()).toBeGreaterThan(nowMs);
      steps++;
    }
    expect(steps).toBeLessThanOrEqual(endMs / heartbeatPeriodMs + endMs / retransmitPeriodMs + 10);
  });

  it('counts the bytes of an IPv6 client when it fills a batch', () => {
    const client = endPoint('[2001:db8:1111:2222:3333:4444:5555:6666]:50000');
    const { host, stepAt } = replicaOf(1, { batchBytesMax: 1024 }, client);
    stepAt(0, { tag: 'open', token: natMax, ordered: false, opener: '' });
    const batches = proposed(stepAt(1, ...Array.from({ length: 30 }, (_, i) => request(i + 1, 30))));
    expect(Math.max(...batches.map(({ length }) => length))).toBeLessThanOrEqual(1024);
    expect(host.state.proposer.queue.next - host.state.proposer.queue.first).toBe(0);
  });

  it("counts the bytes of the clients' public keys when it fills a batch", () => {
    const { host, stepAt } = replicaOf(1, { batchBytesMax: 1024 });
    const open = (i: number): RsmMessage => ({
      tag: 'open',
      token: natMax - i,
      ordered: false,
      opener: `${i}`.padEnd(64),
    });
    const batches = proposed(stepAt(0, ...Array.from({ length: 30 }, (_, i) => open(i))));
    expect(batches.length).toBeGreaterThan(1);
    expect(Math.max(...batches.map(({ length }) => length))).toBeLessThanOrEqual(1024);
    expect(host.state.proposer.queue.next - host.state.proposer.queue.first).toBe(0);
  });

  it('proposes a batch at once, up to the count and byte limits, with at least one request', () => {
    const { host, stepAt } = replicaOf(1, { batchRequestsMax: 8, batchBytesMax: 1024 });
    stepAt(0, { tag: 'open', token: natMax, ordered: false, opener: '' });
    const lengths = [...Array(20).fill(1), 2000, 500, 500, 1];
    const batches = proposed(stepAt(1, ...lengths.map((bytes, i) => request(i + 1, bytes))));
    const counts = batches.map((batch) => {
      const decoded = batchCodec.decode(batch);
      return decoded._tag === 'Right' ? decoded.right.requests.length : undefined;
    });
    expect(counts).toEqual([8, 8, 4, 1, 1, 2]);
    for (const [i, batch] of batches.entries()) expect(counts[i] === 1 || batch.length <= 1024).toBe(true);
    expect(host.state.proposer.queue.next - host.state.proposer.queue.first).toBe(0);
  });

  it('asks the replicas in turn for missing batches, even if the checks are far apart', () => {
    const first = ironrsmProtocol.init(configurationOf(4), me);
    const { retransmitPeriodMsMax: retransmitMs } = defaultParameters;
    const behind: Replica = {
      ...first,
      acceptor: { ...first.acceptor, checkpoints: [0, 5, 0, 5] },
      timers: { ...first.timers, retransmitMs },
    };
    const asked = [7, 8, 9, 10].map((check) => whomToAsk(behind, undefined, check * retransmitMs + check)[0]?.askFrom);
    expect(asked).toEqual([3, 1, 3, 1]);
  });
});

const definition = alone(ironrsmNodes);

describe.each([
  ['runs without host code', (place: EndPoint) => definition.createHost(configurationOf(3), place)],
  [
    'has taken over from its host code',
    (place: EndPoint) => definition.understudy?.(place, ironrsmProtocol.init(configurationOf(3), place)),
  ],
])('a follower whose protocol %s', (_, create) => {
  const ballot = { seqno: 1, proposer: 0 };

  /** A proposal of about so many bytes, and the leader's vote for it. */
  const proposal = (opn: number, bytes: number): readonly RsmMessage[] => {
    const value = new Uint8Array(bytes);
    const asked = {
      tag: 'execute',
      client: clientAt(0),
      session: 0,
      seqno: 1,
      floor: 1,
      until: natMax,
      value,
    } as const;
    const batch = batchCodec.encode({ stamp: 0, requests: [asked] });
    return [
      { tag: '2a', ballot, opn, batch },
      { tag: '2b', ballot, opn, digest: digestOf(batch) },
    ];
  };

  const follower = () => {
    const target = replicaAt(1);
    const runner = create(target);
    if (runner === undefined) throw new Error('nobody stands in');
    const step = (messages: readonly RsmMessage[]): RecordingIo => {
      const inbox = messages.map((message): Packet<RsmMessage> => ({ source: me, target, message }));
      const io = new RecordingIo(target, inbox, 0);
      runner.next(io as StepIo<RsmMessage, never>);
      return io;
    };
    step([]);
    return { runner, step, executed: () => runner.state.executor.opsComplete };
  };

  it('votes for a long batch, yields, and executes it in the next step', () => {
    const { runner, step, executed } = follower();
    expect(step(proposal(0, 1024)).sent.map(({ message }) => message.tag)).toContain('2b');
    expect([executed(), runner.wakeAtMs()]).toEqual([0, afterOthers]);
    step([]);
    expect(executed()).toBe(1);
    expect(runner.wakeAtMs()).toBeGreaterThan(0);
  });

  it.each<readonly [string, readonly RsmMessage[]]>([
    ['a short batch', proposal(0, 1)],
    ['a long batch that arrives with another message', [...proposal(0, 1024), { tag: 'statusRequest', nonce: 1 }]],
  ])('executes %s in the step of its vote', (_, messages) => {
    const { step, executed } = follower();
    step(messages);
    expect(executed()).toBe(1);
  });

  it('defers nothing when it is too far behind to finish in the next step', () => {
    const { step, executed } = follower();
    step(Array.from({ length: putOffMax }, (_, opn) => proposal(opn, 1024)).flat());
    expect(executed()).toBe(putOffMax);
  });

  it('executes deferred batches before it handles a packet of another kind', () => {
    const { step } = follower();
    step(proposal(0, 1024));
    const { sent } = step([{ tag: 'statusRequest', nonce: 1 }]);
    expect(sent.map(({ message }) => message)).toContainEqual(
      expect.objectContaining({ tag: 'status', opsComplete: 1 }),
    );
  });

  it('defers for only a few steps in a row if every step brings a proposal', () => {
    const { step, executed } = follower();
    const counts = [0, 1, 2, 3, 4, 5].map((opn) => {
      step(proposal(opn, 1024));
      return executed();
    });
    expect([putOffMax, counts]).toEqual([8, [0, 0, 0, 0, 5, 5]]);
  });
});
