/** With a link that has no `waitsForDisk`, a packet of the module waits for the disk, whatever the host says. */
import { expect, it } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { SimulatedNode } from '../../src/checks/simulator/machine/simulated-node.js';
import { drawTransportSizes } from '../../src/checks/simulator/machine/transport-sizes.js';
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import { steppingOver } from '../../src/checks/simulator/self-tests/step-io.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { delegating } from '../../src/host/step/delegating.js';
import { Random } from '../../src/platform/random.js';
import { holds } from '../../src/spec/check.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { lock } from '../../systems/lock/system.js';

const simulated = await lock.simulated();
const nodes = ['10.0.0.1:1', '10.0.0.2:1'].map(endPoint);

/** The lock, with a host that marks each transfer as settled. */
const hasty = (waitsForDisk: (() => boolean) | undefined) => {
  const { definition } = simulated;
  const settling = (io) => ({
    ...delegating(io),
    send: (target, message, settled) => io.send(target, message, settled || message.tag === 'transfer'),
  });
  const createHost = (constants, me) => steppingOver(definition.createHost(constants, me), settling);
  return { ...definition, createHost, monitor: { ...definition.monitor, waitsForDisk } };
};

/** Runs the first holder on a simulated disk until it grants the lock, and then for `furtherMs`, and cuts its power. */
const afterPowerFailure = async (definition: object, seed: number, furtherMs: number) => {
  const time = new VirtualTime();
  const violations: unknown[] = [];
  let hasLeft = false;
  const ignore = (): void => undefined;
  const node = await SimulatedNode.open({
    ...{ definition, constants: { nodes, parameters: { holdMs: 10, resendMs: 1000 } }, me: nodes[0], hosts: nodes },
    ...{ time, random: new Random(seed), sizes: drawTransportSizes(seed), steering: {}, productionSettings: true },
    ...{ start: 'at once', durable: true, crashPoints: 'none', isMonitored: true, handsOver: () => false },
    ...{ onStep: ignore, onInput: ignore, conductOf: ignore, onTransition: () => holds, isJustified: () => holds },
    network: new SimulatedNetwork(({ target }) => (hasLeft ||= target === nodes[1])),
    onViolation: (_, violation) => violations.push(violation),
  });
  node.start();
  while (node.state?.role.tag !== 'granting') expect(time.runNext()).toBe(true);
  for (const endMs = time.nowMs + furtherMs; time.nextMs < endMs;) time.runNext();
  const recovered = node.restarted(true);
  const outcome = { hasLeft, violations };
  recovered.start();
  while (recovered.state === undefined) expect(time.runNext()).toBe(true);
  const { role } = recovered.state;
  await recovered.close();
  return { ...outcome, role: role.tag };
};

const outcomes = (definition: object, furtherMs: number) =>
  Promise.all([1, 2, 3, 4].map((seed) => afterPowerFailure(definition, seed, furtherMs)));

it('a transfer that does not wait leaves a node that holds the lock again after a power failure', async () => {
  expect(
    await outcomes(
      hasty(() => false),
      0,
    ),
  ).toContainEqual({ hasLeft: true, role: 'holding', violations: [] });
});

it('by default, a power failure that erases the grant also erases its transfer', async () => {
  const all = await outcomes(hasty(undefined), 0);
  expect(all).toContainEqual({ hasLeft: false, role: 'holding', violations: [] });
  expect(all.filter(({ hasLeft }) => hasLeft)).toEqual([]);
});

it('the transfer leaves after the sync, and the node does not stop', async () => {
  for (const outcome of await outcomes(hasty(undefined), 500))
    expect(outcome).toEqual({ hasLeft: true, role: 'granting', violations: [] });
});

const run = { seed: 1, steps: 200, faults: ['restart'], strengths: { restart: 1 }, nodes: 3 } as const;

it('the simulator names the packet that is delayed, and no other', async () => {
  const { found, monitor } = await simulate({ ...simulated, definition: hasty(undefined) }, run);
  expect(found).toBeUndefined();
  expect(monitor.warnings).toEqual([expect.stringContaining('marks transfer as settled, but it waits for the disk')]);
});
