/** Simulates small rings. The lock circulates by itself, while a client polls the nodes' status from the start. */
import { type Healed, onceEach, type Progress } from '../../src/checks/simulator/checkers/progress.js';
import {
  type ClientIo,
  type ClientProgram,
  type DrawOptions,
  drawNodes,
} from '../../src/checks/simulator/simulated-system.js';
import type { Random } from '../../src/platform/random.js';
import { networks } from '../../src/protocol/network.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { LockConfiguration } from './configuration.js';
import type { LockMessage } from './messages.js';
import type { Node } from './protocol.js';

/**
 * Polls random nodes; each node's judge checks the replies. In half of the runs it stops early, so that its packets
 * cannot hide a missing timer by waking the nodes.
 */
const watcher = (nodes: readonly EndPoint[]): ClientProgram<LockMessage> => ({
  start: (io: ClientIo<LockMessage>) => {
    let left = io.random.chance(0.5) ? io.random.int(1, 20) : Number.POSITIVE_INFINITY;
    const ask = (): void => {
      if (left-- <= 0) return;
      io.send(io.random.pick(nodes), { tag: 'statusRequest', nonce: io.random.int(0, 9) });
      io.after(io.random.int(10, 400), ask);
    };
    ask();
  },
  receive: () => undefined,
});

/**
 * The allowance for draining packets that a clogged link releases when it heals. A node may take only one packet per
 * step.
 */
const backlog = { steps: 3_000, ms: 3_000 };

/**
 * The progress goal: every node holds the lock once more. A transfer takes `holdMs`, a few milliseconds of latency, and
 * `resendMs` if the grant was lost before the network healed. A factor of ten allows for scheduling. A node takes about
 * five steps per transfer.
 */
const onceRound = ({ nodes, parameters }: LockConfiguration, { running, stateOf }: Healed<Node>): Progress => {
  const epochsBefore = new Map(running.map((host) => [host, stateOf(host).epoch]));
  const heldAgain = (host: EndPoint): boolean => stateOf(host).epoch > (epochsBefore.get(host) as number);
  return onceEach(running, heldAgain, 'hold the lock again', {
    withinSteps: backlog.steps + 200 * (nodes.length + 1),
    withinMs: backlog.ms + 10 * (nodes.length + 1) * (parameters.holdMs + parameters.resendMs),
  });
};

/** Generates a ring from a seed. Liveness is not claimed under crashes, because no node can declare a holder dead. */
export const lockSimulation = {
  draw: (random: Random, options: DrawOptions) => {
    const hosts = drawNodes(random, options, 2, 5);
    const parameters = { holdMs: random.int(1, 40), resendMs: random.int(5, 60), receiveMax: random.pick([1, 2, 64]) };
    const constants: LockConfiguration = { nodes: hosts, parameters };
    return {
      constants,
      hosts,
      clients: [watcher(hosts)],
      progress: (healed: Healed<Node>) => onceRound(constants, healed),
    };
  },
  claims: { safeUnder: networks, liveUnder: networks.filter((network) => !network.crashes) },
};
