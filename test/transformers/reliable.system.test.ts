/** `reliable`: streams that deliver once and in order, in bounded memory. */
import { describe, expect, it } from 'vitest';
import { faultsOf } from '../../src/checks/simulator/faults/faults-of-network.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { systemOf } from '../../src/define/define-system.js';
import { reliable, seqNum } from '../../src/define/transformers/index.js';
import { busy, ordered, partition } from '../../src/protocol/network.js';
import { lockServReliable } from '../../systems/lockserv/system.js';
import { primaryBackup } from '../../systems/primary-backup/system.js';
import { sized } from '../campaign-size.js';
import { expectGood } from '../checks/explorer/good-exploration.js';
import { counting } from './counting.js';
import { explored, firstFound, goodRuns, runOf } from './runs.js';
import { tally } from './tally.js';

describe('a system that needs its packets in order', () => {
  it('fails bare if they overtake each other, and not under reliable', async () => {
    expect((await firstFound(await counting.simulated(), ['reorder']))?.rule).toBe('numbers arrive in order');
    const reached = await goodRuns(await reliable(counting).simulated(), sized(3, 30), faultsOf(partition));
    expect(reached.message).toBeGreaterThan(0);
  });

  it('does the same in a model', async () => {
    expectGood(await explored(counting, 'counting', [2], ordered));
    expect((await explored(counting, 'counting', [2])).found[0]?.rule).toBe('numbers arrive in order');
    expectGood(await explored(reliable(counting), 'counting-reliable', [2]));
  });
});

describe('a node whose peer does not answer', () => {
  const cut = { strengths: { partition: 1 }, steps: 600 };

  it.each([
    ['its protocol', reliable(counting, { windowMax: 3 })],
    ['host code', reliable(primaryBackup, { windowMax: 3 })],
  ] as const)('stops queueing at windowMax and goes on later, running %s', async (_, transformed) => {
    const system = await (transformed as unknown as typeof lockServReliable).simulated();
    let longest = 0;
    const queued = new Map<string, number>();
    const reached: typeof system.reached = (transition) => {
      for (const [peer, { unacknowledged }] of transition.after.streams) {
        longest = Math.max(longest, unacknowledged.length);
        queued.set(peer, unacknowledged.length);
      }
      return system.reached(transition);
    };
    const seeds = sized(2, 20);
    let deadlocks = 0;
    for (let seed = 1; seed <= seeds; seed++) {
      queued.clear();
      const { found, inconclusive } = await simulate({ ...system, reached }, runOf(seed, ['partition'], cut));
      // The documented limit of so small a window: two nodes that are both full wait for each other.
      if (found?.code === 'NO_PROGRESS' && [...queued.values()].filter((length) => length >= 3).length >= 2)
        deadlocks++;
      else expect([seed, found, inconclusive]).toEqual([seed, undefined, undefined]);
    }
    expect(deadlocks).toBeLessThan(seeds / 2);
    expect(longest).toBeGreaterThanOrEqual(3);
    // The packets of one host step can each be answered.
    expect(longest).toBeLessThanOrEqual(3 + 3);
  });
});

describe('the checks of reliable', () => {
  it('find a protocol that never retransmits', async () => {
    const { host: _, ...parts } = lockServReliable.parts;
    const { protocol } = parts;
    const silent = systemOf({
      ...parts,
      protocol: {
        ...protocol,
        stepsFor: (name, ...rest) => (name === 'retransmit' ? [] : protocol.stepsFor(name, ...rest)),
        enabledSteps: (...given) => protocol.enabledSteps(...given).filter(({ tag }) => tag !== 'retransmit'),
      },
    });
    expect((await firstFound(await silent.simulated(), ['loss'], { strengths: { loss: 1 } }))?.code).toBe(
      'NO_PROGRESS',
    );
    expect((await explored(silent, 'one-round-reliable', [2], busy)).found[0]?.code).toBe('LEADS_TO');
  });

  it('stop host code that delivers a packet twice', async () => {
    const system = await lockServReliable.simulated();
    const createHost: typeof system.definition.createHost = (constants, me) => {
      const host = system.definition.createHost(constants, me);
      for (const link of host.links.values()) Object.defineProperty(link, 'received', { get: () => 0, set: () => {} });
      return host;
    };
    const forgetful = { ...system, definition: { ...system.definition, createHost } };
    expect((await simulate(forgetful, runOf(1, ['duplicate']))).found?.stoppedBeforeRelease).toBe(true);
  });
});

describe('clients of a system under reliable', () => {
  it('are executed once if seqNum recognizes their retries', async () => {
    // The history of `tally` believes any sender of a reply.
    const faults = faultsOf(busy).filter((fault) => fault !== 'stranger');
    const reached = await goodRuns(await reliable(seqNum(tally)).simulated(), sized(2, 20), faults);
    expect(Math.min(reached.add ?? 0, reached.repeat ?? 0)).toBeGreaterThan(0);
  });
});
