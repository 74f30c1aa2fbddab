/** The simulator's checks of the Redis gateway on several hosts or groups. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { SimulatedGateway } from '../../src/checks/redis/gateway.js';
import type { RunResult } from '../../src/checks/simulator/run-result.js';
import { simulationNamed } from '../../src/cluster/registry/systems.js';
import { eventLoop } from '../../src/network/event-loop.js';
import { KeyOrder } from '../../src/redis/sharded/key-order.js';
import { Outages } from '../../systems/ironkv/client/outages.js';
import { ReadRuns } from '../../systems/ironkv/client/read-runs.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { runOnLink } from '../checks/simulator/link-runs.js';
import { watchGatewayPaths } from './gateway-paths.js';

afterEach(() => void vi.restoreAllMocks());

describe.each(['ironkv', ...campaignOnly('ironkv-replicated')])('a gateway of %s', (system) => {
  it('takes a few rounds per command, and serves the other keys while an owner is down', async () => {
    // With this seed, the sessions of a group's gateway open at the other group.
    const { found, reached } = await runOnLink(system, 'rtt=60,bytes=100', { seed: 8, steps: 1 });
    expect(found).toBeUndefined();
    expect(reached).toMatchObject({ 'rounds and outages of a Redis gateway checked': 1 });
  });

  it('fails both checks if it reads one key at a time, and waits for an owner that is down', async () => {
    vi.spyOn(ReadRuns.prototype, 'advance').mockReturnValue(false);
    vi.spyOn(Outages.prototype, 'isDown').mockReturnValue(false);
    const { found } = await runOnLink(system, 'rtt=10,bytes=100');
    const excesses = [/: \d\d rounds/, /connection in an outage/].map((pattern) => expect.stringMatching(pattern));
    expect(found).toMatchObject({ code: 'LINK_COST', evidence: { excesses: expect.arrayContaining(excesses) } });
  });
});

/** Seeds with Redis clients. The first few suffice, unless a change to the system alters their runs. */
const seeds = new Set([12, 26, 103, 264, 61, 145, 5, 208, ...Array.from({ length: 40 }, (_, i) => 5 + 7 * i)]);

/** Runs the seeds on groups, until one fails or `isEnough`. */
const firstViolation = async (steps: number, isEnough = (_: RunResult) => false): Promise<RunResult['found']> => {
  const { run } = await simulationNamed('ironkv-replicated', 'host');
  for (const seed of seeds) {
    const result = await run({ seed, steps, faults: ['partition', 'reorder'], nodes: undefined, drawChecks: true });
    if (result.found !== undefined || isEnough(result)) return result.found;
  }
  return undefined;
};

describe('the Redis model on groups', () => {
  const wrongReply = { code: 'NOT_LINEARIZABLE', rule: expect.stringContaining('the Redis model gives every reply') };

  it.runIf(isCampaign)('explains every path of the gateway, through moves and failovers', async () => {
    const paths = watchGatewayPaths();
    const byKey = "reply compared with Redis's model: order kept only per key";
    let unreached = [...Object.keys(paths), byKey, 'inner move completed', 'leader changed'];
    const found = await firstViolation(1500, ({ reached }) => {
      unreached = unreached.filter((goal) => !paths[goal] && !reached[goal]);
      return unreached.length === 0;
    });
    expect([found, unreached]).toEqual([undefined, []]);
  });

  it('rejects a gateway in key order that promises the order of a connection', async () => {
    vi.spyOn(SimulatedGateway.prototype, 'order', 'get').mockReturnValue('connection');
    expect(await firstViolation(1500)).toMatchObject(wrongReply);
  });

  it('rejects a gateway in key order whose reads overtake the writes of their key', async () => {
    const { add } = KeyOrder.prototype;
    vi.spyOn(KeyOrder.prototype, 'add').mockImplementation(function (this: KeyOrder, call) {
      // The keys of "a" are always contended, so their histories get the search in key order.
      const isLate = call.tag === 'one' && call.command.tag === 'set' && call.key[0] === 'a'.charCodeAt(0);
      if (isLate) eventLoop.nextTick(() => add.call(this, call));
      else add.call(this, call);
    });
    expect(await firstViolation(400)).toMatchObject(wrongReply);
  });
});
