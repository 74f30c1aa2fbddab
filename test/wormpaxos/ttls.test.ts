/** The application's time against real time, on ideal registers and a network with one slow sender. */
import { expect, it } from 'vitest';
import { type EndPoint, endPoint, O, type Packet, versionSource } from '../../src/index.js';
import { Random } from '../../src/platform/random.js';
import { counter } from '../../src/replication/index.js';
import { batchIn } from '../../src/replication/protocol/machine.js';
import { applicationTime } from '../../src/replication/shared/requests.js';
import { paxosProtocol, type Replica } from '../../systems/wormpaxos/protocol.js';
import {
  defaultParameters,
  exactTtlVersion,
  type PaxosMessage,
  paddingVersion,
} from '../../systems/wormpaxos/shared.js';

const at = (host: number): EndPoint => endPoint(`10.0.0.${host}:7000`);
const replicas = [at(1), at(2), at(3)];
const client = at(9);
const runMs = 4000;
const tickMs = 5;

/** Clients keep all replicas busy. A short `suspectMs` makes the replicas depose each other. */
const run = (
  version: number,
  parameters: object,
  seed: number,
  pads = false,
): { earlyMs: number; countedMs: number; executed: number } => {
  const random = new Random(seed);
  const app = { ...counter, takesTime: true };
  const configuration = { replicas, app, parameters: { ...defaultParameters, ...parameters } };
  const states = new Map<EndPoint, Replica>(replicas.map((me) => [me, paxosProtocol.init(configuration, me)]));
  const registers = new Map<number, Uint8Array>();
  let network: { readonly packet: Packet<PaxosMessage>; readonly dueMs: number }[] = [];
  let nowMs = 0;
  // The others' clocks stay behind the highest one while its packets are slow, and then catch up at once.
  const fastAtMs = random.int(1500, 3000);
  const isSlow = ({ source, target }: Packet<PaxosMessage>): boolean =>
    source === at(3) && target !== source && nowMs < fastAtMs;
  /** The least of the application's time at a request minus the real time at which its client sent it. */
  let offsetMin = Infinity;
  let earlyMs = 0;
  let countedMs = 0;
  let executed = 0;

  const noteExecution = (batch: Uint8Array, { executor }: Replica): void => {
    if (executor.opsComplete <= executed) return;
    executed = executor.opsComplete;
    countedMs = applicationTime(executor.machine);
    earlyMs = Math.max(earlyMs, countedMs - nowMs - offsetMin);
    // A token is the time at which its request was sent.
    for (const request of batchIn(batch).requests)
      if (request.tag === 'open') offsetMin = Math.min(offsetMin, countedMs - request.token);
  };
  const attempt = (me: EndPoint, name: string, packet?: Packet<PaxosMessage>): boolean => {
    const before = states.get(me) as Replica;
    const timeMs = nowMs + 1000 * replicas.indexOf(me);
    const [step] =
      name === 'padding'
        ? [{ tag: 'write', timeMs, witness: 'padding' }]
        : paxosProtocol.stepsFor(name, before, packet, timeMs);
    const next = step && O.toUndefined(paxosProtocol.step(before, step));
    if (next === undefined) return false;
    states.set(me, next.state);
    if (name === 'execute') noteExecution(before.executor.decided?.batch as Uint8Array, next.state);
    const delayMs = name === 'padding' ? random.int(1, 4) * tickMs : tickMs;
    for (const sent of next.sends) network.push({ packet: sent, dueMs: nowMs + (isSlow(sent) ? 200 : delayMs) });
    return true;
  };
  const deliver = (packet: Packet<PaxosMessage>): void => {
    const { target, message } = packet;
    if (message.tag !== 'registerCall') {
      if (target !== client) attempt(target, 'process', packet);
    } else if (message.call.op === 'write') {
      const value = registers.get(message.call.address) ?? message.call.value;
      registers.set(message.call.address, value);
      const result = { is: 'written', value } as const;
      attempt(target, 'process', { ...packet, message: { tag: 'registerReturn', id: message.id, result } });
    }
  };

  deliver({ source: versionSource, target: at(1), message: { tag: 'upgrade', version } });
  for (; nowMs < runMs; nowMs += tickMs) {
    const due = network.filter(({ dueMs }) => dueMs <= nowMs);
    network = network.filter(({ dueMs }) => dueMs > nowMs);
    for (const { packet } of due) deliver(packet);
    const open = { tag: 'open', token: nowMs, ordered: false, opener: '' } as const;
    if (nowMs > 500 && random.chance(0.2)) deliver({ source: client, target: random.pick(replicas), message: open });
    if (pads && nowMs > 1000) for (const me of [...replicas, ...replicas]) attempt(me, 'padding');
    for (const me of replicas) while (paxosProtocol.namesFor(undefined).some((name) => attempt(me, name)));
  }
  return { earlyMs, countedMs, executed };
};

const seeds = [1, 2, 3, 4, 5, 6];

const earliestMs = (version: number, parameters: object): number =>
  Math.max(...seeds.map((seed) => run(version, parameters, seed).earlyMs));

it('under version 7, rotating leadership counts more time since a request than has passed', () => {
  expect(earliestMs(7, { leadership: 1 })).toBeGreaterThan(20);
});

it.each([
  ['rotating leadership', { leadership: 1 }],
  ['repeated failovers', { leadership: 0, heartbeatPeriodMs: 40, suspectMs: 100 }],
])('with %s, the time since a request never exceeds the real time', (_, parameters) => {
  expect(earliestMs(exactTtlVersion, parameters)).toBe(0);
});

it.each([0, 1])('time still counts under load with leadership %i', (leadership) => {
  expect(run(exactTtlVersion, { leadership }, 1).countedMs).toBeGreaterThan(0.7 * runMs);
});

it('time counts while a replica pads, and never runs ahead', () => {
  const { earlyMs, countedMs, executed } = run(paddingVersion, {}, 1, true);
  expect(executed).toBeGreaterThan(run(paddingVersion, {}, 1).executed);
  expect(earlyMs).toBe(0);
  expect(countedMs).toBeGreaterThan(0.7 * runMs);
});
