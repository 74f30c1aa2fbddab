/** The simulator: equal seeds give equal runs, and a broken host is reported. */
import { describe, expect, it } from 'vitest';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { type RunOptions, type RunResult, simulate } from '../../../src/checks/simulator/simulator.js';
import type { StepIo } from '../../../src/host/step/step-io.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import { type ReplicaAction, ReplicaHost } from '../../../systems/ironrsm/host/host.js';
import type { Configuration } from '../../../systems/ironrsm/shared/configuration.js';
import type { RsmMessage } from '../../../systems/ironrsm/shared/messages.js';
import { sized } from '../../campaign-size.js';

type Io = StepIo<RsmMessage, ReplicaAction>;

const options = (seed: number, steps = 600): RunOptions => ({ seed, steps, faults: faultNames, nodes: undefined });

const shortSteps = sized(150, 600);
const seeds = Array.from({ length: 20 }, (_, i) => i + 1);

/** A run in which every replica is what `createHost` makes. */
const simulateWith = (
  createHost: (configuration: Configuration, me: EndPoint) => ReplicaHost,
  run: RunOptions,
): Promise<RunResult> =>
  simulate({ ...ironrsmSimulation, definition: { ...ironrsmSimulation.definition, createHost } }, run);

/** The first seed's run that finds something; throws where none does. */
const firstFound = async (
  createHost: (configuration: Configuration, me: EndPoint) => ReplicaHost,
  faults: RunOptions['faults'] = faultNames,
) => {
  for (const seed of seeds) {
    const { found } = await simulateWith(createHost, { ...options(seed), faults });
    if (found !== undefined) return found;
  }
  throw new Error('no seed found anything');
};

/** A replica whose step IO is the given one's, but for some calls. */
const replicaOver = (change: (io: Io) => Partial<Io>) =>
  class extends ReplicaHost {
    override next(io: Io): void {
      super.next(
        Object.assign(
          {
            me: io.me,
            receiveAll: (countMax: number) => io.receiveAll(countMax),
            receive: () => io.receive(),
            clock: () => io.clock(),
            send: (target: EndPoint, message: RsmMessage) => io.send(target, message),
            broadcast: (targets: readonly EndPoint[], message: RsmMessage) => io.broadcast(targets, message),
            deliverToSelf: (message: RsmMessage) => io.deliverToSelf(message),
            record: (action: ReplicaAction) => io.record(action),
            touch: (component: string, key?: string | number) => io.touch(component, key),
          },
          change(io),
        ),
      );
    }
  };

const made =
  (Replica: new (configuration: Configuration, me: EndPoint) => ReplicaHost) =>
  (configuration: Configuration, me: EndPoint): ReplicaHost =>
    new Replica(configuration, me);

describe('a simulated run', () => {
  it('is identical for the same seed, and differs for another seed', async () => {
    const [one, again, other] = [
      await simulate(ironrsmSimulation, options(7, shortSteps)),
      await simulate(ironrsmSimulation, options(7, shortSteps)),
      await simulate(ironrsmSimulation, options(8, shortSteps)),
    ];
    expect(again).toEqual(one);
    expect(other.traceHash).not.toBe(one.traceHash);
  });

  it('differs if a fault is switched off', async () => {
    const all = await simulate(ironrsmSimulation, options(7, shortSteps));
    const none = await simulate(ironrsmSimulation, { ...options(7, shortSteps), faults: [] });
    expect(none.traceHash).not.toBe(all.traceHash);
    expect(Object.values(none.faultsFired).every((count) => count === 0)).toBe(true);
  });

  it('checks every step that it takes', async () => {
    const { steps, stepsChecked, livenessSteps, found } = await simulate(ironrsmSimulation, options(7, shortSteps));
    expect(found).toBeUndefined();
    expect(stepsChecked).toBe(steps);
    expect(steps - livenessSteps).toBe(shortSteps);
  });

  it('counts the wait for a cluster to be founded in the liveness phase', async () => {
    for (const seed of [1, 2, 3]) {
      const run: RunOptions = { ...options(seed, 5), faults: ['forget'], strengths: { forget: 1 } };
      const { steps, livenessSteps } = await simulate(ironrsmSimulation, run);
      expect(steps - livenessSteps).toBe(5);
    }
  });
});

describe("a faulty replica is stopped before the step's packets are sent", () => {
  it('when it sends a packet twice', async () => {
    const twice = replicaOver((io) => ({
      send: (target, message) => {
        io.send(target, message);
        if (message.tag === 'reply') io.send(target, message);
      },
    }));
    expect(await firstFound(made(twice))).toMatchObject({
      code: 'SENDS_MISMATCH',
      check: 'RC',
      stoppedBeforeRelease: true,
    });
  });

  it('when it withholds a vote', async () => {
    const silent = replicaOver((io) => ({
      broadcast: (targets, message) => {
        if (message.tag !== '2b') io.broadcast(targets, message);
      },
    }));
    expect(await firstFound(made(silent))).toMatchObject({
      code: 'SENDS_MISMATCH',
      check: 'RC',
      stoppedBeforeRelease: true,
    });
  });

  it('when it changes its state without declaring it', async () => {
    class Forgetful extends ReplicaHost {
      override next(io: Io): void {
        super.next(io);
        this.executor.log.clear();
      }
    }
    const { code, check } = await firstFound(made(Forgetful));
    expect(['UNDECLARED_CHANGE', 'STATE_MISMATCH']).toContain(code);
    expect(check).toBe('RC');
  });

  it('when it sends before it reads the clock', async () => {
    const early = replicaOver((io) => ({
      clock: () => {
        io.send(io.me, { tag: 'statusRequest', nonce: 0 });
        return io.clock();
      },
    }));
    expect(await firstFound(made(early))).toMatchObject({ code: 'REDUCTION_OBLIGATION', check: 'RED' });
  });

  it('when it throws', async () => {
    class Fragile extends ReplicaHost {
      override next(io: Io): void {
        super.next(io);
        if (this.executor.opsComplete > 0) throw new Error('one is enough');
      }
    }
    // With an unauthorized packet at hand, the same throw is the security violation of the next test.
    const faults = faultNames.filter((name) => name !== 'stranger');
    const found = await firstFound(made(Fragile), faults);
    expect(found).toMatchObject({ check: 'HOST', code: 'HOST_THREW', evidence: { message: 'one is enough' } });
    expect(found.trace.length).toBeGreaterThan(0);
  });

  it('when it throws on a packet from an unauthorized sender, which is a security violation', async () => {
    const trusting = replicaOver((io) => ({
      receiveAll: (countMax) => {
        const packets = io.receiveAll(countMax);
        for (const { source } of packets) if (source === '10.66.6.6:6666') throw new Error('who is this?');
        return packets;
      },
    }));
    expect(await firstFound(made(trusting))).toMatchObject({ check: 'SEC', code: 'STRANGER_STOPPED_HOST' });
  });
});

describe('a replica that makes a correct but undeclared change', () => {
  it('is compared at the entries that the protocol changed', async () => {
    const secretive = replicaOver((io) => ({
      touch: (component, key) => {
        if (component !== 'election.fresh') io.touch(component, key);
      },
    }));
    for (const seed of seeds.slice(0, sized(1, 3))) {
      expect((await simulateWith(made(secretive), options(seed, 200))).found).toBeUndefined();
    }
  });
});
