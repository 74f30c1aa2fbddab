/** `seqNum`: what is safe where nothing is repeated is safe where packets are. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { explore } from '../../src/checks/explorer/index.js';
import { faultsOf } from '../../src/checks/simulator/faults/faults-of-network.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { systemOf } from '../../src/define/define-system.js';
import { claimsWithNumbers } from '../../src/define/transformers/seq-num/claims.js';
import { SeenNumbers, SeqNumHost } from '../../src/define/transformers/seq-num/host.js';
import { isSeen, nothingSeen, type Seen, withSeen } from '../../src/define/transformers/seq-num/protocol.js';
import { seqNum } from '../../src/define/transformers/seq-num.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { async, busy, flaky, networks, ordered, repeating } from '../../src/protocol/network.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { O } from '../../src/spec/prelude.js';
import { lock } from '../../systems/lock/system.js';
import { lockServSeqNum } from '../../systems/lockserv/system.js';
import { primaryBackup } from '../../systems/primary-backup/system.js';
import { sized } from '../campaign-size.js';
import { expectGood } from '../checks/explorer/good-exploration.js';
import { firstSeed, run } from '../refinement/broken-systems.js';
import { goodRuns } from './runs.js';
import { tally } from './tally.js';

describe('the sequence numbers that a node has seen', () => {
  const aboveMax = 4;
  const numbers = fc.array(fc.integer({ min: 0, max: 25 }), { maxLength: 60 });

  it('are equal in host and protocol, stay few, and admit no number twice', async () => {
    await fc.assert(
      fc.property(numbers, (arriving) => {
        const host = new SeenNumbers();
        const taken = new Set<number>();
        let seen: Seen = nothingSeen;
        for (const number of arriving) {
          const isNew = !isSeen(seen, number);
          expect(host.take(number, aboveMax)).toBe(isNew);
          if (isNew) {
            expect(taken.has(number)).toBe(false);
            taken.add(number);
            seen = withSeen(seen, number, aboveMax);
          }
          expect({ floor: host.floor, above: [...host.above].sort((a, b) => a - b) }).toEqual(seen);
          expect(seen.above.length).toBeLessThanOrEqual(aboveMax);
        }
      }),
    );
  });

  it('leave nothing above the floor once all have arrived, in any order', () => {
    expect([2, 0, 3, 1].reduce((seen, number) => withSeen(seen, number, aboveMax), nothingSeen)).toEqual({
      floor: 4,
      above: [],
    });
  });

  it('include a number that too many others overtook', () => {
    const overtaken = [1, 2, 3, 4].reduce((seen, number) => withSeen(seen, number, aboveMax), nothingSeen);
    expect(isSeen(overtaken, 0)).toBe(true);
  });
});

describe('the action records of a step', () => {
  const source = endPoint('10.0.0.2:1');

  /** Steps an inner host that takes its packets with `take`, and returns each record as "action number". */
  const recordsOf = (numbers: number[], take: (io) => unknown[]): string[] => {
    const inbox = numbers.map((number) => ({ source, message: { tag: 'numbered', number, message: number } }));
    const records: string[] = [];
    const next = (io) => {
      for (const index of take(io).keys()) io.record({ action: 'handle', index });
    };
    new SeqNumHost({ next, wakeAtMs: () => Infinity }, 4).next({
      receive: () => inbox.shift(),
      receiveAll: (countMax) => inbox.splice(0, countMax),
      record: ({ action, index }) => records.push(`${action} ${numbers[index]}`),
      touch: () => undefined,
    } as never);
    return records;
  };

  it('have a repeat between its original and a later packet', () => {
    const oneByOne = (io) => [io.receive(), io.receive()];
    expect(recordsOf([0, 0, 99], oneByOne)).toEqual(['handle 0', 'repeat 0', 'handle 99']);
  });

  it('have an overtaken packet before the next batch', () => {
    const twoBatches = (io) => [...io.receiveAll(2), ...io.receiveAll(2)];
    expect(recordsOf([5, 1, 99], twoBatches)).toEqual(['handle 5', 'repeat 1', 'handle 99']);
  });

  it('drop a packet that another of its batch puts below the floor, but no consecutive one', () => {
    const batch = (io) => io.receiveAll(64);
    expect(recordsOf([0, 1, 4], batch)).toEqual(['handle 1', 'handle 4', 'repeat 0']);
    expect(recordsOf([0, 1, 2, 3, 4], batch)).toEqual(['handle 0', 'handle 1', 'handle 2', 'handle 3']);
  });
});

describe('LockServ with sequence numbers', () => {
  it('grants its lock to every agent, one at a time, despite duplicate packets', async () => {
    const reached = await goodRuns(await lockServSeqNum.simulated(), sized(8, 25), faultsOf(repeating));
    for (const action of lockServSeqNum.parts.protocol.names)
      expect([action, reached[action]]).not.toEqual([action, 0]);
  });

  it('does so in every state of a small model, whose network may repeat any packet', async () => {
    const model = await lockServSeqNum.explorations['lockserv-seqnum']?.make(2, 4, 0);
    if (model === undefined) throw new Error('there is no such model');
    expectGood(await explore(model));
  });

  it('has two holders again if its nodes forget what they have seen', async () => {
    const { host: _, ...parts } = lockServSeqNum.parts;
    const { protocol } = parts;
    const forgetful: typeof protocol = {
      ...protocol,
      step: (s, step) => {
        const next = protocol.step(s, step);
        return O.isNone(next)
          ? next
          : O.some({ ...next.value, state: { ...next.value.state, seen: PersistentMap.empty() } });
      },
    };
    const system = await systemOf({ ...parts, protocol: forgetful }).simulated();
    const seed = await firstSeed((options) => simulate(system, { ...options, faults: ['duplicate'] }));
    const { found } = await simulate(system, run(seed, 300, ['duplicate']));
    expect(found?.rule).toBe('at most one agent holds the lock');
  });

  it('is judged: host code that accepts a duplicate packet is caught', async () => {
    const system = await lockServSeqNum.simulated();
    const createHost: typeof system.definition.createHost = (constants, me) => {
      const host = system.definition.createHost(constants, me);
      host.seen.get = () => undefined;
      return host;
    };
    const forgetful = { ...system, definition: { ...system.definition, createHost } };
    expect((await simulate(forgetful, run(1, 400, ['duplicate']))).found?.stoppedBeforeRelease).toBe(true);
  });
});

describe('a system with clients and a history', () => {
  it('counts a duplicate twice, but once with sequence numbers', async () => {
    const bare = await tally.simulated();
    const seed = await firstSeed((options) => simulate(bare, { ...options, faults: ['duplicate'] }));
    expect((await simulate(bare, run(seed, 300, ['duplicate']))).found?.code).toBe('NOT_LINEARIZABLE');
    const reached = await goodRuns(await seqNum(tally).simulated(), sized(5, 15), ['duplicate', 'reorder', 'delay']);
    expect(Math.min(reached.add ?? 0, reached.repeat ?? 0)).toBeGreaterThan(0);
  });

  it('sees a retransmitted message as sent once in its own model', async () => {
    const numbered = await seqNum(lock).simulated();
    const { resend = 0, repeat = 0 } = await goodRuns(numbered, sized(2, 10), faultsOf(busy));
    expect(Math.min(resend, repeat)).toBeGreaterThan(0);
  });

  it('claims no more than before, except tolerance of duplicate packets', () => {
    const { safeUnder, liveUnder } = claimsWithNumbers({ safeUnder: [ordered, async, flaky], liveUnder: [ordered] });
    expect(safeUnder).toEqual(networks.filter(({ crashes }) => !crashes));
    expect(liveUnder).toEqual([ordered]);
  });
});

describe('a system whose servers ignore a request and rely on the retry', () => {
  const numbered = seqNum(primaryBackup);
  const constants = { nodes: ['10.0.0.1:1', '10.0.0.2:1'].map(endPoint), parameters: { resendMs: 1, receiveMax: 1 } };

  it('makes the progress that it claims, with and without loss', async () => {
    const system = await numbered.simulated();
    expect(system.claims.liveUnder).toContain(busy);
    expect((await goodRuns(system, sized(2, 10), [], { clients: 4 })).ignore).toBeGreaterThan(0);
    expect((await goodRuns(system, sized(2, 10), faultsOf(busy))).commit).toBeGreaterThan(0);
  });

  it("gives a real client's retry a new number, unless the system could execute it twice", () => {
    const retried = ({ request, stamp }: ReturnType<NonNullable<typeof numbered.parts.clients>>) =>
      stamp?.(request('increment', 7), 9).number;
    expect(retried(numbered.parts.clients?.(constants) as never)).toBe(9);
    expect(retried(seqNum(tally).parts.clients?.(constants) as never)).toBe(7);
  });

  it('reports the health of its inner state and host', async () => {
    const hosted = await primaryBackup.parts.host?.();
    const health = ({ count }: { readonly count: number }) => ({ owed: count + 5, figures: {} });
    const host = async () => ({ ...(hosted as NonNullable<typeof hosted>), health });
    const definition = await seqNum(systemOf({ ...primaryBackup.parts, health, host })).definition();
    const me = endPoint('10.0.0.1:1');
    expect(definition.health?.state?.(definition.refinement.protocol.init(constants, me)).owed).toBe(5);
    expect(definition.health?.host?.(definition.createHost(constants, me)).owed).toBe(5);
  });
});
