/** A follower waits for data in transit, but not for ever, and confirms early only what is on its disk. */
import { expect, it } from 'vitest';
import { takenWhenDurable } from '../../src/checks/simulator/storage/stateless-reply.js';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import { Inbox } from '../../src/network/inbox.js';
import { HostJudge } from '../../src/refinement/host/host-judge.js';
import { kv } from '../../src/replication/shared/applications/kv.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { type ReplicaAction, ReplicaHost } from '../../systems/ironrsm/host/host.js';
import { ironrsmDefinition } from '../../systems/ironrsm/refinement/host.js';
import type { RsmTypes } from '../../systems/ironrsm/refinement/types.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import type { RsmMessage } from '../../systems/ironrsm/shared/messages.js';

const [leader, me, client] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1'), endPoint('10.0.0.9:1')];
const constants = { replicas: [leader, me, endPoint('10.0.0.3:1')], app: kv, parameters: defaultParameters };
const { refinement } = ironrsmDefinition;
const { codec, protocol } = refinement;

/** A judged follower, at which a message of the leader is arriving until `arrivingUntilMs`. */
const follower = (arrivingUntilMs = 0) => {
  const node = { nowMs: 0, steps: 0, durableStep: 0, host: new ReplicaHost(constants, me) };
  const inbox = new Inbox<RsmMessage>(8);
  const judge = new HostJudge<RsmTypes>(refinement, constants, me, 'changed');
  const links = {
    isSendingTo: () => false,
    hasBacklog: () => false,
    windowBytes: () => 0,
    isArrivingFrom: () => node.nowMs < arrivingUntilMs,
  };
  const io = new PhasedStepIo<RsmMessage, ReplicaAction>({
    me,
    inbox,
    codec,
    links,
    ghost: true,
    nowMs: () => node.nowMs,
    durableStep: () => node.durableStep,
  });
  const step = (message?: RsmMessage, source: EndPoint = leader) => {
    if (message) inbox.push({ packet: { source, target: me, message }, bytes: codec.encode(message) });
    node.host.next(io.begin(++node.steps));
    const record = io.finish();
    const verdict = judge.judge(record, node.host);
    if (E.isLeft(verdict)) throw new Error(verdict.left.rule);
    return {
      transitions: verdict.right,
      isEarly: record.events.some((event) => event.tag === 'send' && event.settled),
    };
  };
  return { node, step };
};

it.each([
  [0, 500],
  [3000, 3000],
  [Infinity, 30_500],
])('suspects a leader whose message is arriving for %d ms after %d ms', (arrivingUntilMs, suspectedMs) => {
  const { node, step } = follower(arrivingUntilMs);
  step({ tag: 'open', token: 2, ordered: false, opener: '' }, client);
  while (node.host.election.suspectors.length === 0 && node.steps < 1000) {
    node.nowMs = node.host.wakeAtMs();
    step();
  }
  expect(node.nowMs).toBe(suspectedMs);
});

it('confirms a ballot early only once its promise is on disk', () => {
  const { node, step } = follower();
  for (const seqno of [1, 2]) {
    const ballot = { seqno, proposer: 0 };
    const [promise] = step({ tag: '1a', ballot, sentMs: 0 }).transitions;
    expect([1, 2].map((round) => step({ tag: 'confirm', ballot, round }).isEarly)).toEqual([false, false]);
    node.durableStep = node.steps;
    const {
      isEarly,
      transitions: [confirm],
    } = step({ tag: 'confirm', ballot, round: 3 });
    expect(isEarly).toBe(true);
    if (promise === undefined || confirm === undefined) throw new Error('a packet was not consumed');
    // The simulator's check agrees, and lets no action pass that changes the state.
    expect(takenWhenDurable(protocol, confirm, promise.after, 0)).toBeDefined();
    expect(takenWhenDurable(protocol, confirm, promise.before, 0)).toBeUndefined();
    expect(takenWhenDurable(protocol, promise, promise.before, 0)).toBeUndefined();
  }
});
