/** A healthy member of three is replaced on simulated nodes, and one node crashes at some point of that. */
import { describe, expect, it } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { SimulatedNode } from '../../src/checks/simulator/machine/simulated-node.js';
import { drawTransportSizes } from '../../src/checks/simulator/machine/transport-sizes.js';
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import type { MembershipView } from '../../src/operations/admin/membership-admin.js';
import { nextStepOf, type Replacement, type ReplacementStep } from '../../src/operations/admin/replacement.js';
import { Random } from '../../src/platform/random.js';
import { membershipIn, orderFor } from '../../src/replication/client/admin-commands.js';
import { configurationOf, type Message, serviceCodec } from '../../src/replication/shared/messages.js';
import { holds } from '../../src/spec/check.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { sized } from '../campaign-size.js';

type Order = (told: MembershipView, wanted: Replacement) => ReplacementStep;

/** One change that removes the old member and announces the new one. */
const removeFirst: Order = (told, wanted) =>
  told.members.includes(wanted.remove) ? { tag: 'swap', change: wanted } : nextStepOf(told, wanted);

const ignore = (): undefined => undefined;
const pollMs = 40;
const silentMs = 200;
const patienceMs = 10_000;

const settings = {
  steering: {},
  start: 'at once',
  durable: false,
  crashPoints: 'none',
  isMonitored: true,
  handsOver: () => false,
  onTransition: () => holds,
  isJustified: () => holds,
  onBegin: () => holds,
  conductOf: ignore,
  onInput: ignore,
  onReturn: ignore,
  onExcluded: ignore,
  onStep: ignore,
} as const;

/** Three members and a spare node, and an operator who remembers nothing of its earlier commands. */
const clusterOf = async (engine: string, seed: number, old: number, order: Order) => {
  const simulation = await (await systemNamed(engine)).simulated();
  const random = new Random(seed);
  const time = new VirtualTime();
  const drawn = simulation.draw(random.fork(), { nodes: 3, systemOptions: { changes: true } });
  const { hosts, constants } = drawn;
  const violations: unknown[] = [];
  const network = new SimulatedNetwork((datagram) => {
    time.after(random.between(0.5, 5), () => network.deliver(datagram));
  });
  const common = { ...settings, definition: simulation.definition, hosts, constants, network, time };
  const nodes = await Promise.all(
    hosts.slice(0, 4).map((me) =>
      SimulatedNode.open({
        ...common,
        me,
        random: random.fork(),
        sizes: drawTransportSizes(seed),
        onViolation: (_, violation) => void violations.push(violation),
      }),
    ),
  );
  const operator = await network.open({
    bind: constants.administrators[0],
    clusterName: 'simulation',
    codec: serviceCodec,
    datagramBytesMax: 1400,
    inboxMessagesMax: 256,
    messageIdBase: 0,
    nowMs: () => time.nowMs,
    after: (delayMs, callback) => time.after(delayMs, callback),
  });
  const wanted = { add: { address: hosts[3], key: '' }, remove: hosts[old] };
  const answeredAtMs = new Map<EndPoint, number>();
  let latest: Message<'status'> | undefined;
  const run = { isReplacing: false, step: 'none', token: 1, openedToken: 0 };
  operator.onMessages(() => {
    for (let next = operator.inbox.shift(); next !== undefined; next = operator.inbox.shift()) {
      const { source, message } = next.packet;
      if (message.tag === 'opened') run.openedToken = Math.max(run.openedToken, message.token);
      if (message.tag !== 'status') continue;
      answeredAtMs.set(source, time.nowMs);
      if (latest === undefined || configurationOf(message.view) >= configurationOf(latest.view)) latest = message;
    }
  });
  const toAll = (message: Parameters<typeof serviceCodec.encode>[0]): void => {
    for (const { me } of nodes) operator.send(me, serviceCodec.encode(message));
    operator.flush();
  };
  const poll = (): void => {
    time.after(pollMs, poll);
    toAll({ tag: 'statusRequest', nonce: 0 });
    if (run.openedToken < run.token) toAll({ tag: 'open', token: run.token, ordered: false, opener: '' });
    if (!run.isReplacing || latest === undefined) return;
    const told = membershipIn(latest, (node) => time.nowMs - (answeredAtMs.get(node) ?? -Infinity) < silentMs);
    const step = order(told, wanted);
    run.step = step.tag;
    if ('change' in step) toAll(orderFor(told, step.change));
  };
  const reaches = (isDone: () => boolean): boolean => {
    const untilMs = time.nowMs + patienceMs;
    while (!isDone() && time.nextMs < untilMs) time.runNext();
    expect(violations).toEqual([]);
    return isDone();
  };
  /** Whether a new session opens, which takes an entry in the log. */
  const writes = (): boolean => {
    run.token++;
    return reaches(() => run.openedToken === run.token);
  };
  for (const node of nodes) node.start();
  poll();
  expect(writes()).toBe(true);
  run.isReplacing = true;
  return { nodes, run, reaches, writes, close: () => Promise.all([operator, ...nodes].map((one) => one.close())) };
};

/** The events after which the operator or a node has moved on. The extended test adds points between them. */
const crashPointsOf = async (...parts: Parameters<typeof clusterOf>): Promise<readonly number[]> => {
  const { nodes, run, reaches, close } = await clusterOf(...parts);
  const points: number[] = [];
  let events = 0;
  let last = '';
  const isDone = (): boolean => {
    const stage = [run.step, ...nodes.map(({ health }) => health?.configuration)].join();
    if (stage !== last || events % sized(Infinity, 25) === 0) points.push(events);
    last = stage;
    events++;
    return run.step === 'done';
  };
  expect(reaches(isDone)).toBe(true);
  await close();
  return points;
};

/** Yields the crashes after which no write succeeds, or the replacement does not end although the new node runs. */
async function* stallsOf(victims: readonly number[], ...parts: Parameters<typeof clusterOf>) {
  const points = await crashPointsOf(...parts);
  expect(points.length).toBeGreaterThan(5);
  for (const point of points)
    for (const victim of victims) {
      const { nodes, run, reaches, writes, close } = await clusterOf(...parts);
      let events = 0;
      reaches(() => events++ >= point);
      nodes[victim].gate.crash();
      const ends = victim === 3 || reaches(() => run.step === 'done');
      const serves = writes();
      await close();
      if (!ends || !serves) yield { point, victim, ends, serves };
    }
}

describe.for(['ironrsm', 'raft'])('on %s', { timeout: 600_000 }, (engine) => {
  it.for(sized([0], [0, 1, 2]))('no crash stalls the replacement of member %i', async (old) => {
    expect(await Array.fromAsync(stallsOf([0, 1, 2, 3], engine, old + 1, old, nextStepOf))).toEqual([]);
  });

  it('a crash stalls the cluster if the old member is removed first', async () => {
    const { value } = await stallsOf([1], engine, 1, 0, removeFirst).next();
    expect(value).toMatchObject({ serves: false });
  });
});
