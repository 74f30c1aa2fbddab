/** IronRSM's link reads what was executed and what leaves, not what the protocol intended. */
import { beforeEach, expect, it } from 'vitest';
import { simulate } from '../../src/checks/simulator/simulator.js';
import type { Transition } from '../../src/refinement/host/transition.js';
import { Monitor } from '../../src/refinement/monitor/monitor.js';
import { execute, withDecided } from '../../src/replication/protocol/executor.js';
import { processTransfer, stateOffered } from '../../src/replication/protocol/transfer.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';
import { ironrsmMonitor } from '../../systems/ironrsm/proof/monitor.js';
import { ironrsmProtocol, type Replica } from '../../systems/ironrsm/protocol/protocol.js';
import type { RsmTypes } from '../../systems/ironrsm/refinement/types.js';

type Taken = Transition<RsmTypes>;

/** An execution that changes the application's state and replies. */
let execution: Taken;
let peer: EndPoint;

beforeEach(async () => {
  const taken: Taken[] = [];
  const monitor = { ...ironrsmMonitor, tidy: (transition: Taken) => void taken.push(transition) };
  const run = { tier: 'light', steps: 200, seed: 1, nodes: 3, faults: [] } as const;
  const definition = { ...ironrsmSimulation.definition, monitor };
  await simulate({ ...ironrsmSimulation, definition }, { ...run, systemOptions: { app: 'kv', changes: false } });
  execution = taken.findLast(
    ({ before, after, sends }) =>
      before.executor.machine.app !== after.executor.machine.app && sends[0]?.message.tag === 'reply',
  ) as Taken;
  peer = execution.after.constants.configuration.replicas.find((one) => one !== execution.host) as EndPoint;
});

const monitorAt = (state: Replica): Monitor<RsmTypes> =>
  new Monitor(ironrsmMonitor, state.constants.configuration, execution.host, state, undefined);

const refusalOf = (transition: Taken, monitor = monitorAt(transition.before)): string | undefined => {
  const verdict = monitor.follow([transition], ironrsmProtocol.consumes);
  return E.isLeft(verdict) ? JSON.stringify(verdict.left.evidence) : undefined;
};

const executing = (executor: Replica['executor']): Taken => ({
  ...execution,
  after: { ...execution.after, executor: execute({ ...execution.before, executor }, 0)?.executor as never },
  sends: [],
});

const sending = (before: Replica, { state, sends }: { state: Replica; sends: readonly unknown[] }): Taken =>
  ({ host: execution.host, before, step: { tag: 'checkProgress' }, after: state, sends }) as Taken;

it('adopts every variable of its module', () => {
  expect(monitorAt(execution.before).adoptionMistakes).toEqual([]);
});

it('refuses to execute other bytes than the decided ones, or to execute them on another state', () => {
  const { executor } = execution.before;
  expect(refusalOf(executing(executor))).toBeUndefined();
  expect(refusalOf(executing(withDecided(executor, { ballot: null, batch: Uint8Array.of(1) })))).toContain('Execute');
  const machine = { ...executor.machine, time: 0 };
  expect(refusalOf(executing({ ...executor, machine }))).toContain('not the result of executing one batch');
});

it('refuses to supply a batch whose bytes have changed since its execution', () => {
  const { before, after } = execution;
  const monitor = monitorAt(before);
  const request = { tag: 'catchUpRequest', opn: before.executor.opsComplete };
  const supply = sending(after, processTransfer(after, peer, request));
  expect([refusalOf(execution, monitor), refusalOf(supply, monitor)]).toEqual([undefined, undefined]);
  before.executor.decided?.batch.fill(0);
  expect(refusalOf(supply, monitor)).toContain('SaySupply');
});

it('refuses a reply that the execution did not give to that client', () => {
  const sends = execution.sends.map((packet) => ({ ...packet, target: peer }));
  expect(refusalOf({ ...execution, sends })).toContain('follows neither from an execution');
});

it('refuses to take the position of a snapshot before its last piece', () => {
  const { before, after } = execution;
  const monitor = monitorAt(before);
  const [{ message }] = stateOffered(after, peer).sends;
  const step = { tag: 'process', packet: { source: peer, target: execution.host, message } };
  const first = { ...sending(before, processTransfer(before, peer, message)), step } as Taken;
  expect(refusalOf(first, monitor)).toBeUndefined();
  const skipped = { ...first.after, executor: { ...before.executor, opsComplete: after.executor.opsComplete } };
  expect(refusalOf(sending(first.after, { state: skipped, sends: [] }), monitor)).toContain('last piece');
});

it('refuses an old state under a new position, and a piece of another state', () => {
  const { before, after } = execution;
  const offer = stateOffered(before, peer);
  expect(refusalOf(sending(before, offer))).toBeUndefined();
  const later = { ...after, transfer: offer.state.transfer };
  const { outbound, outboundApps } = later.transfer;
  const kept = outbound.get(peer) as NonNullable<ReturnType<typeof outbound.get>>;
  const moved = { ...later.transfer, outbound: outbound.set(peer, { ...kept, opn: after.executor.opsComplete }) };
  expect(refusalOf(sending(later, { state: { ...later, transfer: moved }, sends: [] }))).toContain('is not the state');

  const request = { tag: 'stateRequest', opn: kept.opn, at: { tag: 'app', after: null }, offset: 0 };
  const right = processTransfer(later, peer, request);
  expect([right.sends.length, refusalOf(sending(later, right))]).toEqual([1, undefined]);
  const { initial } = after.constants.configuration.app;
  const wrong = { ...later, transfer: { ...later.transfer, outboundApps: outboundApps.set(peer, initial) } };
  const { sends } = processTransfer(wrong, peer, request);
  expect(refusalOf(sending(later, { state: right.state, sends }))).toContain('is not cut from the snapshot');
});
