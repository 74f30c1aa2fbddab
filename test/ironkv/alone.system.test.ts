/** Nodes of IronKV that run their protocol by itself, judged as host code is. */
import { expect, test } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import type { SimulatedSystem } from '../../src/checks/simulator/simulated-system.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { type Alone, alone } from '../../src/refinement/run/alone.js';
import { ironkvSimulation } from '../../systems/ironkv/checks/simulation/simulation.js';
import { ironkvNodes } from '../../systems/ironkv/refinement/nodes.js';
import type { KvTypes } from '../../systems/ironkv/refinement/types.js';
import type { KvMessage } from '../../systems/ironkv/shared/messages.js';
import { sized } from '../campaign-size.js';
import { administrator, bytes, clientAt, HostCluster, hostAt, RecordingIo, session, set } from './host-cluster.js';

const definition = alone(ironkvNodes);

test('under all faults they keep every promise, and answer and move ranges once these heal', async () => {
  // Nothing of a simulation looks at the host but its definition.
  const simulation = { ...ironkvSimulation, definition } as unknown as SimulatedSystem<Alone<KvTypes>>;
  const faults = faultNames.filter((name) => name !== 'crash');
  const reached = new Set<string>();
  let livenessSteps = 0;
  for (let seed = 1; seed <= sized(3, 12); seed++) {
    const result = await simulate(simulation, { seed, steps: 300, faults, nodes: undefined });
    expect(result.found, `seed ${seed}`).toBeUndefined();
    for (const [goal, times] of Object.entries(result.reached)) if (times > 0) reached.add(goal);
    livenessSteps += result.livenessSteps;
  }
  expect(livenessSteps).toBeGreaterThan(0);
  expect([...reached]).toEqual(expect.arrayContaining(['executed write', 'range moved in pieces', 'move completed']));
});

test('a host sends few pieces of a move per step, then sleeps until they are acked or due again', () => {
  const { configuration } = new HostCluster(2, { delegateKeysMax: 1 });
  const { deliveriesMax, resendMs } = configuration.parameters;
  const host = definition.createHost(configuration, hostAt(0));
  const stepped = (nowMs: number, messages: readonly KvMessage[], source = clientAt()): readonly string[] => {
    const io = new RecordingIo(
      hostAt(0),
      messages.map((message) => ({ source, target: hostAt(0), message })),
      nowMs,
    );
    host.next(io);
    return io.sent.map(({ message }) => message.tag);
  };
  const keys = Array.from({ length: deliveriesMax + 1 }, (_, i) => String.fromCharCode(97 + i));
  const request = { tag: 'request', session: session(), floor: 0, until: 2000, ordered: false } as const;
  stepped(
    1000,
    keys.map((key, seqno) => ({ ...request, seqno, command: set(key, '') })),
  );
  expect(host.wakeAtMs()).toBe(Infinity);

  const pieces = (count: number): readonly string[] => new Array(count).fill('deliver');
  const shard = { tag: 'shard', seqno: 1, lo: bytes(''), hi: null, recipient: hostAt(1) } as const;
  expect(stepped(1000, [shard], administrator)).toEqual(['shardReply', ...pieces(deliveriesMax)]);
  expect(host.wakeAtMs()).toBe(1000 + resendMs);
  expect(stepped(999 + resendMs, [])).toEqual([]);
  expect(stepped(1000 + resendMs, [])).toEqual(pieces(deliveriesMax));
  expect(host.wakeAtMs()).toBe(1000 + 3 * resendMs);
  expect(stepped(1100, [{ tag: 'ack', seqno: deliveriesMax }], hostAt(1))).toEqual(pieces(2));
  // The last piece, and word of whose it is.
  for (const more of [2, 3]) stepped(1100, [{ tag: 'ack', seqno: deliveriesMax + more }], hostAt(1));
  expect(host.wakeAtMs()).toBe(Infinity);
});
