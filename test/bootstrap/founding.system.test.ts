/** A new cluster gets its protocol version and its quota from the bootstrap. */
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { SimulatedNode } from '../../src/checks/simulator/machine/simulated-node.js';
import { drawTransportSizes } from '../../src/checks/simulator/machine/transport-sizes.js';
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { steered } from '../../src/checks/simulator/steered.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { FoundingAgreement } from '../../src/node/bootstrap/founding-agreement.js';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { VersionAgreement } from '../../src/node/bootstrap/version-agreement.js';
import { Random } from '../../src/platform/random.js';
import { holds } from '../../src/spec/check.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { natMax } from '../../src/spec/nat.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { settings } from '../node/auto-joining-nodes.js';

afterEach(() => vi.restoreAllMocks());

const engines = ['ironrsm', 'raft', 'wormpaxos'];
const limits = [3, 1, 2].map((gibibytes) => gibibytes * 2 ** 30);

/** Starts three nodes with `limits`. `held` has the `--hold-version` of some. */
const newCluster = async (name: string, held: readonly (number | undefined)[] = []) => {
  const system = await (await systemNamed(name)).simulated();
  const { definition } = system;
  const random = new Random(1);
  const time = new VirtualTime();
  const systemOptions = { app: 'kv', changes: false };
  const { hosts, constants } = system.draw(random.fork(), { nodes: 3, systemOptions });
  const network = new SimulatedNetwork((datagram) => {
    time.after(1, () => network.deliver(datagram));
  });
  const violations: unknown[] = [];
  const agreements: { version: number; steps: number }[] = [];
  const nodes = await Promise.all(
    hosts.map((me, i) =>
      SimulatedNode.open({
        ...settings,
        definition,
        steering: { foundsAtLatestVersion: true },
        me,
        hosts,
        constants,
        network,
        time,
        random: random.fork(),
        sizes: drawTransportSizes(1),
        drawMemoryLimit: () => ({ bytes: limits[i], isDefault: i === 0 }),
        upgrades: {
          starts: () => held[i],
          agrees: (_, version) => {
            agreements.push({ version, steps: nodes[i].steps });
            return holds;
          },
        },
        onBegin: () => holds,
        onReturn: () => undefined,
        onViolation: (_, violation) => void violations.push(violation),
      }),
    ),
  );
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.close()))));
  for (const node of nodes) node.start();
  const quotas = new Set<number | undefined>();
  const runUntil = (isDone: () => boolean): void => {
    const endMs = time.nowMs + 5000;
    while (!isDone() && time.nextMs < endMs) {
      time.runNext();
      for (const { health } of nodes) quotas.add(health?.memory?.limitBytes ?? natMax);
    }
    expect(violations).toEqual([]);
    expect(isDone()).toBe(true);
  };
  /** Each node's version and quota, at the moment at which a real node would report `ready`. */
  const whenReady = () => {
    const seen = new Map<unknown, unknown>();
    runUntil(() => {
      for (const node of nodes)
        if (node.hasEntered && !node.isFounding && !seen.has(node))
          seen.set(node, [definition.versions.switchover.active(node.state), node.health.memory?.limitBytes]);
      return seen.size === nodes.length;
    });
    return [...seen.values()];
  };
  return { nodes, current: definition.versions.current, agreements, quotas, runUntil, whenReady };
};

it.each(engines)('%s has its version before its first step, and its final quota before it is ready', async (name) => {
  const { current, agreements, quotas, whenReady } = await newCluster(name);
  expect(whenReady()).toEqual(Array(3).fill([current, limits[1]]));
  expect(agreements).toEqual(Array(3).fill({ version: current, steps: 0 }));
  expect([...quotas]).toEqual([natMax, limits[1]]);
});

it.each([0, 2])('the founders take the highest version that all support, if member %i has a lower one', async (i) => {
  const { agreements, whenReady } = await newCluster('ironrsm', Array(3).fill(undefined).with(i, 7));
  expect(whenReady()).toEqual(Array(3).fill([7, limits[1]]));
  expect(agreements).toEqual(Array(3).fill({ version: 7, steps: 0 }));
});

it('founders that send no proposal, as earlier releases, get the same result before they are ready', async () => {
  vi.spyOn(FoundingAgreement.prototype, 'accompany').mockReturnValue();
  const { agreements, whenReady } = await newCluster('raft', [undefined, 8]);
  expect(whenReady()).toEqual(Array(3).fill([8, limits[1]]));
  expect(agreements.every(({ steps }) => steps > 0)).toBe(true);
});

it('a majority completes the start, if a member is lost right after the bootstrap', async () => {
  const { nodes, runUntil } = await newCluster('raft');
  runUntil(() => nodes.every((node) => node.hasEntered));
  const [lost, ...others] = nodes;
  lost.gate.crash();
  runUntil(() => others.every((node) => node.health.memory?.limitBytes === limits[1] && !node.isFounding));
});

it('a node stops waiting, if it is left alone right after the bootstrap', async () => {
  const { nodes, quotas, runUntil } = await newCluster('ironrsm');
  runUntil(() => nodes.some((node) => node.hasEntered));
  const alone = nodes.find((node) => node.hasEntered);
  for (const node of nodes) if (node !== alone) node.gate.crash();
  expect(alone.isFounding).toBe(true);
  runUntil(() => !alone.isFounding);
  expect([...quotas]).toEqual([natMax]);
});

it.each([
  ['counts', 2, 100, 3],
  ['does not count once it has expired', 2, 101, undefined],
  ['of another incarnation does not count', 5, 0, undefined],
])('a proposal %s', (_, life, ageMs, version) => {
  const members = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1')];
  let nowMs = 0;
  const parts = { members, nowMs: () => nowMs, freshMs: 100, send: (_, bytes) => founder.receive(members[1], bytes) };
  const founder = new FoundingAgreement({ ...parts, me: members[0], life: 1, proposal: { version: 4, limit: null } });
  const other = new FoundingAgreement({ ...parts, me: members[1], life, proposal: { version: 3, limit: null } });
  other.accompany(members[0], bootstrapCodec.encode({ tag: 'ask', question: 1, life, terms: new Uint8Array(16) }));
  nowMs = ageMs;
  founder.take({ id: 9, lives: [1, 2], wire: 1 });
  expect(founder.decision?.version).toBe(version);
});

it.for(['ironrsm', ...campaignOnly('raft', 'wormpaxos', 'ironkv', 'ironkv-replicated')])(
  '%s passes every check if it is founded at its latest version',
  { timeout: 600_000 },
  async (name) => {
    const system = steered(await (await systemNamed(name)).simulated(), { foundsAtLatestVersion: true });
    const adopt = vi.spyOn(VersionAgreement.prototype, 'adopt');
    for (let seed = 1; seed <= sized(3, 8); seed++) {
      const { found, inconclusive } = await simulate(system, {
        seed,
        steps: sized(150, 600),
        nodes: undefined,
        faults: ['partition', 'loss', 'restart', 'disk'],
        reboots: true,
      });
      expect({ seed, found, inconclusive }).toEqual({ seed });
    }
    expect(adopt).toHaveBeenCalledWith(system.definition.versions.current);
  },
);
