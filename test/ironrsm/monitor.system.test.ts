/** The monitor of a correct replica raises no alarm, whenever it adopts a state and whatever arrives late. */
import { expect, it } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import type { RunOptions } from '../../src/checks/simulator/run-result.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import type { Transition } from '../../src/refinement/host/transition.js';
import { Monitor, type MonitorLink } from '../../src/refinement/monitor/monitor.js';
import { Table } from '../../src/refinement/monitor/table.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';
import { ironrsmMonitor } from '../../systems/ironrsm/proof/monitor.js';
import { ironrsmProtocol, isLeading } from '../../systems/ironrsm/protocol/protocol.js';
import type { RsmTypes } from '../../systems/ironrsm/refinement/types.js';
import { digestOf, type RsmMessage } from '../../systems/ironrsm/shared/messages.js';
import { sized } from '../campaign-size.js';

type Tidy = NonNullable<MonitorLink<RsmTypes>['tidy']>;

/** Simulates replicas whose monitors call `afterStep` after each protocol step that they follow. */
const simulateWith = (afterStep: Tidy, run: Partial<RunOptions> & { readonly seed: number }) => {
  const followed = new WeakSet<object>();
  const tidy: Tidy = (transition, linked) => {
    ironrsmMonitor.tidy?.(transition, linked);
    // The monitor of a trial adoption follows the same step a second time.
    if (!followed.has(transition)) afterStep(transition, linked);
    followed.add(transition);
  };
  const definition = { ...ironrsmSimulation.definition, monitor: { ...ironrsmMonitor, tidy } };
  const options = { tier: 'light', steps: 600, faults: faultNames, nodes: undefined, ...run } as const;
  return simulate({ ...ironrsmSimulation, definition }, options);
};

it.each(Array.from({ length: sized(2, 200) }, (_, i) => i + 1))('may adopt any state of seed %i', async (seed) => {
  let steps = 0;
  const adopt: Tidy = ({ host, after }, linked) => {
    if (++steps % 5 > 0) return;
    Object.assign(linked.variables, new Monitor(ironrsmMonitor, linked.constants, host, after, undefined).variables);
  };
  const { found } = await simulateWith(adopt, {
    seed,
    systemOptions: { changes: seed % 2 === 0, handOvers: seed % 3 === 0 },
  });
  expect(found).toBeUndefined();
  expect(steps).toBeGreaterThan(100);
});

it('fails a run in which only the replay of a WAL is refused', async () => {
  const executed = new Map<EndPoint, number>();
  let hasThrown = false;
  const refuseOneRepetition: Tidy = ({ host, after: { executor } }) => {
    const isRepeated = executor.opsComplete < (executed.get(host) ?? 0);
    executed.set(host, executor.opsComplete);
    if (!isRepeated || hasThrown) return;
    hasThrown = true;
    throw new Error('a repeated step');
  };
  const run = { seed: 1, tier: 'full', nodes: 3, faults: ['restart'], strengths: { restart: 1 } } as const;
  const { found } = await simulateWith(refuseOneRepetition, run);
  expect(found).toMatchObject({ code: 'MONITOR_REFUSED', evidence: { why: 'a repeated step' } });
});

it('refuses to let a replica supply batches or a state before its own vote is on disk', async () => {
  let last: Transition<RsmTypes> | undefined;
  await simulateWith((transition) => (last = transition), { seed: 1, nodes: 3, steps: 50, faults: [] });
  const { host, after } = last as Transition<RsmTypes>;
  const { configuration } = after.constants;
  const target = configuration.replicas.find((replica) => replica !== host) as EndPoint;
  const { refinement } = ironrsmSimulation.definition;
  const mayLeaveEarly = (message: RsmMessage): boolean => {
    const sent = { tag: 'send', target, bytes: refinement.codec.encode(message), settled: true } as const;
    return E.isRight(new Monitor(ironrsmMonitor, configuration, host, after, undefined).check([sent], [], refinement));
  };
  const bytes = Uint8Array.of(1);
  const messages: readonly RsmMessage[] = [
    { tag: 'catchUpSupply', opn: 0, batches: [bytes], opsComplete: 1 },
    { tag: 'statePiece', opn: 1, at: { tag: 'sessions', offset: 0 }, bytes, next: null, digest: digestOf(bytes) },
    { tag: 'confirmed', ballot: after.election.view, round: 1 },
  ];
  expect(messages.map(mayLeaveEarly)).toEqual([false, false, true]);
});

const rowsOf = ({ variables }: Monitor<RsmTypes>): number =>
  Object.values(variables).reduce<number>((sum, value) => sum + (value instanceof Table ? value.size : 0), 0);

it('neither refuses nor grows if a follower gets stale, duplicated and unauthorized packets', async () => {
  const taken: Transition<RsmTypes>[] = [];
  const run = { seed: 1, nodes: 3, faults: [], systemOptions: { app: 'kv', changes: false } } as const;
  await simulateWith((transition) => taken.push(transition), run);
  const { host, after } = taken.findLast((transition) => !isLeading(transition.after)) as Transition<RsmTypes>;
  const { constants, executor, election } = after;
  expect(executor.opsComplete).toBeGreaterThan(2);
  const bytes = Uint8Array.of(1);
  const ballot = election.view;
  const stale: readonly RsmMessage[] = [
    { tag: 'read', reader: 1, number: 1, value: bytes },
    { tag: 'catchUpSupply', opn: 0, batches: [bytes, bytes], opsComplete: 2 },
    { tag: '2b', ballot, opn: 1, digest: digestOf(bytes) },
    { tag: '1b', ballot, sentMs: 0, time: 0, truncationPoint: 0, votes: [{ opn: 0, ballot, batch: bytes }] },
    { tag: 'confirmed', ballot, round: 1 },
  ];
  const peer = constants.configuration.replicas.find((replica) => replica !== host) as EndPoint;
  const received = taken.flatMap(({ step }) => ironrsmProtocol.consumes(step)?.message ?? []);
  const packets = [
    ...[...stale, ...stale].map((message) => ({ source: peer, target: host, message })),
    ...[...stale, ...received].map((message) => ({ source: endPoint('10.9.9.9:9'), target: host, message })),
  ];
  const { step: model } = taken.find(({ step }) => step.tag === 'process') as Transition<RsmTypes>;
  const monitor = new Monitor(ironrsmMonitor, constants.configuration, host, after, undefined);
  const rows = rowsOf(monitor);
  let before = after;
  for (const packet of packets) {
    const step = { ...model, packet };
    const next = ironrsmProtocol.step(before, step);
    if (O.isNone(next)) throw new Error(`the protocol does not take ${packet.message.tag}`);
    const transition = { host, before, step, after: next.value.state, sends: next.value.sends };
    expect(E.isRight(monitor.follow([transition], ironrsmProtocol.consumes))).toBe(true);
    before = transition.after;
  }
  expect(rowsOf(monitor)).toBe(rows);
});
