/** Simulated nodes with `--auto-join`, for losses that the simulator's faults avoid, such as a majority's disks. */
import { expect, onTestFinished } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { SimulatedNode } from '../../src/checks/simulator/machine/simulated-node.js';
import { drawTransportSizes } from '../../src/checks/simulator/machine/transport-sizes.js';
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import { Random } from '../../src/platform/random.js';
import { holds } from '../../src/spec/check.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';

const ignore = (): undefined => undefined;

export const settings = {
  definition: ironrsmSimulation.definition,
  steering: { autoJoin: true },
  start: 'full',
  durable: true,
  guarded: { mayRejoin: true, onGoal: ignore },
  crashPoints: 'none',
  upgrades: undefined,
  hostFailsAt: undefined,
  comparesAll: false,
  understudies: false,
  isMonitored: true,
  productionSettings: true,
  handsOver: () => false,
  onTransition: () => holds,
  isJustified: () => holds,
  conductOf: ignore,
  onInput: ignore,
  onExcluded: ignore,
  onStep: ignore,
} as const;

/** Starts the nodes on a network that loses a tenth of the datagrams. They end with the test. */
export const autoJoiningNodes = async (seed: number) => {
  const random = new Random(seed);
  const time = new VirtualTime();
  const { hosts, constants } = ironrsmSimulation.draw(random.fork(), { nodes: 3, systemOptions: { changes: false } });
  const isolated = new Set<number>();
  const clusterIds = new Set<number>();
  const rejoined: number[] = [];
  const violations: unknown[] = [];
  const network = new SimulatedNetwork((datagram) => {
    const isCut = [datagram.source, datagram.target].some((host) => isolated.has(hosts.indexOf(host)));
    if (!isCut && random.chance(0.9)) time.after(random.between(0.1, 3), () => network.deliver(datagram));
  });
  const open = (me: EndPoint) =>
    SimulatedNode.open({
      ...settings,
      me,
      hosts,
      constants,
      network,
      time,
      random: random.fork(),
      sizes: drawTransportSizes(seed),
      onBegin: (_, { id }) => {
        clusterIds.add(id);
        return holds;
      },
      onReturn: () => void rejoined.push(hosts.indexOf(me)),
      onViolation: (_, violation) => void violations.push(violation),
    });
  const nodes = await Promise.all(hosts.map(open));
  type Node = (typeof nodes)[number];
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.close()))));
  for (const node of nodes) node.start();
  const node = (i: number): Node => nodes[i] as Node;
  const replace = (i: number, next: Node): void => {
    nodes[i] = next;
    next.start();
  };
  /** Whether `isDone` came true within the simulated time. */
  const reaches = (isDone: () => boolean, withinMs = 20_000): boolean => {
    const untilMs = time.nowMs + withinMs;
    while (!isDone() && time.nextMs < untilMs) time.runNext();
    expect(violations).toEqual([]);
    return isDone();
  };
  return {
    isolated,
    clusterIds,
    rejoined,
    node,
    reaches,
    votes: (i: number): boolean => {
      const { state } = node(i);
      return state !== undefined && settings.definition.returning?.isIn(state) === true;
    },
    wipe: (i: number): void => replace(i, node(i).forgotten()),
    reboot: (i: number): void => replace(i, node(i).restarted(true) as Node),
  };
};
