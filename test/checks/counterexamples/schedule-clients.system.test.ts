/** Counterexamples of histories and of liveness: a schedule with clients, and a whole run made smaller. */

import * as fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import {
  type Counterexample,
  readCounterexample,
  writeCounterexample,
} from '../../../src/checks/counterexamples/counterexample.js';
import {
  counterexamplesOf,
  type Made,
  type ShownExecution,
} from '../../../src/checks/counterexamples/counterexamples.js';
import { htmlOf } from '../../../src/checks/counterexamples/export/html.js';
import { itfOf } from '../../../src/checks/counterexamples/export/itf.js';
import { shivizOf } from '../../../src/checks/counterexamples/export/shiviz.js';
import { spaceTimeOf } from '../../../src/checks/counterexamples/export/space-time.js';
import { Recorder } from '../../../src/checks/counterexamples/recorder.js';
import { execute } from '../../../src/checks/counterexamples/scheduled-run.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { Random } from '../../../src/platform/random.js';
import { RsmScheduledClients } from '../../../src/replication/checks/simulation/scheduled-clients.js';
import type { AnyApplication } from '../../../src/replication/shared/application.js';
import { encodeCommand, kv } from '../../../src/replication/shared/applications/kv.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { natMax } from '../../../src/spec/nat.js';
import { E } from '../../../src/spec/prelude.js';
import { plainIronrsm } from '../../../systems/ironrsm/checks/plain-constants.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import type { RsmTypes } from '../../../systems/ironrsm/refinement/types.js';
import type { Configuration } from '../../../systems/ironrsm/shared/configuration.js';
import { defaultParameters } from '../../../systems/ironrsm/shared/configuration.js';
import { joined, type RsmMessage } from '../../../systems/ironrsm/shared/messages.js';
import { isCampaign, sized } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';
import { firstSeed, made, rsmCounterexamples, run, shrunkFully, unshrunk } from '../../refinement/broken-systems.js';
import { traceIn } from '../../web/page-data.js';

/**
 * A store that forgets: whatever it is told to set, it does not. Its service is as forgetful, so that only clients
 * notice.
 */
const forgetful: AnyApplication = {
  ...kv,
  apply: (state, request, timeMs) => ({ ...kv.apply(state as typeof kv.initial, request, timeMs), state }),
  applyMany: (state) => ({ state, replies: [] }),
};

const withApp = (constants: Configuration): Configuration =>
  constants.app.name === kv.name ? { ...constants, app: forgetful } : constants;

const forgetfulRsm: typeof ironrsmSimulation = {
  ...ironrsmSimulation,
  draw: (random, options) => {
    const cluster = ironrsmSimulation.draw(random, options);
    // Drawn constants are what hosts, protocol and spec read.
    Object.assign(cluster.constants, withApp(cluster.constants));
    return cluster;
  },
};

const forgetfulCounterexamples = counterexamplesOf(forgetfulRsm, {
  ...plainIronrsm,
  restore: (cluster) => E.map(withApp)(plainIronrsm.restore(cluster)),
});

/** The lock without retransmission, which is not live once a grant is lost. */
const stuckLock: typeof lockSimulation = {
  ...lockSimulation,
  draw: (random, options) => {
    const cluster = lockSimulation.draw(random, options);
    const parameters = { ...cluster.constants.parameters, resendMs: 1_000_000 };
    return { ...cluster, constants: { ...cluster.constants, parameters } };
  },
};

const stuckCounterexamples = counterexamplesOf(stuckLock);

const facts = { source: 'trace.json', plant: undefined, seed: 1, traceHash: 'f'.repeat(64) };

const shownOf = (shown: E.Either<string, ShownExecution>): ShownExecution => {
  if (E.isLeft(shown)) throw new Error(shown.left);
  return shown.right;
};

describe('a history that is not linearizable', () => {
  let small: Made;
  let file: Counterexample;
  let seed: number;
  beforeAll(async () => {
    seed = await firstSeed((options) => simulate(forgetfulRsm, options));
    small = made(await forgetfulCounterexamples.make(run(seed), shrunkFully));
    file = small.counterexample;
  });

  it("is reproduced by the run's schedule, with every client step", async () => {
    const recorder = new Recorder<RsmTypes>();
    const { found } = await simulate(recorder.watch(forgetfulRsm), run(seed));
    expect(found?.code).toBe('NOT_LINEARIZABLE');
    const again = execute(forgetfulRsm, recorder.cluster, recorder.scheduleWithClients, { clients: true });
    expect(again.traceHash).toBe(recorder.traceHashWithClients);
    expect(again.found).toMatchObject({ code: 'NOT_LINEARIZABLE', check: 'LIN', at: again.happened.length - 1 });
    expect(execute(forgetfulRsm, recorder.cluster, recorder.schedule).found).toBeUndefined();
    expect(execute(ironrsmSimulation, recorder.cluster, recorder.schedule).traceHash).toBe(recorder.traceHash);
  });

  it('shrinks to at most 30 steps, ending with an impossible reply', () => {
    expect(small).toMatchObject({ deterministic: true, minimal: true });
    expect(file.schedule?.length).toBeLessThanOrEqual(30);
    expect(file.schedule?.at(-1)?.node).toMatch(/^10\.9\.9\.9:/);
    expect(file.violation).toMatchObject({ check: 'LIN', code: 'NOT_LINEARIZABLE' });
  });

  it.runIf(isCampaign)(
    'replays to the same hash and violation, also as recorded and as read from its file',
    async () => {
      const whole = made(await forgetfulCounterexamples.make(run(seed), unshrunk)).counterexample;
      expect(whole.schedule?.length).toBeGreaterThan(file.schedule?.length ?? 0);
      for (const saved of [whole, file]) {
        const read = readCounterexample(JSON.parse(writeCounterexample(saved)));
        if (E.isLeft(read)) throw new Error(read.left);
        const replayed = await forgetfulCounterexamples.replay(read.right);
        expect(replayed).toMatchObject(E.right({ same: true, traceHash: saved.traceHash, partedAt: undefined }));
      }
    },
  );

  it('no longer reproduces with an application that keeps its state', async () => {
    const replayed = await rsmCounterexamples.replay(file);
    expect(replayed).toMatchObject(E.right({ same: false, partedAt: undefined }));
    expect(E.isRight(replayed) && replayed.right.found?.code).not.toBe('NOT_LINEARIZABLE');
  });

  it('is refused if the system has no clients to replay', async () => {
    const { scheduledClients: _, ...mute } = forgetfulRsm;
    const refused = await counterexamplesOf(mute, plainIronrsm).replay(file);
    expect(E.isLeft(refused) && refused.left).toMatch(/this system's clients record none/);
    const whole = made(await counterexamplesOf(mute).make(run(seed), unshrunk)).counterexample;
    expect(whole.schedule).toBeNull();
  });

  it('is exported with the reply that cannot be linearized, and a diagram of the history', async () => {
    const shown = shownOf(await forgetfulCounterexamples.show(file));
    expect(shown.found?.at).toBe(shown.steps.length - 1);
    const page = htmlOf(shown, facts);
    const { view } = traceIn(page);
    expect(view.violation?.picture[0]).toMatch(/^The first \d+ operations/);
    expect(page).toContain('This reply makes the client history non-linearizable');
    expect(page).not.toContain('\\u000a');
    expect(view.failing).toBe(shown.steps.length - 1);
    const last = shivizOf(shown).trimEnd().split('\n').at(-1);
    expect(last).toMatch(/told; VIOLATION \(linearizability\) NOT_LINEARIZABLE/);
    const { states } = JSON.parse(itfOf(shown, 'x')) as { readonly states: readonly Record<string, unknown>[] };
    expect(states.at(-1)).toMatchObject({ 'mbt::actionTaken': 'told', violation: { tag: 'Some' } });
    expect(states.at(-1)?.hosts).toEqual(states.at(-2)?.hosts);
  });
});

describe('a schedule with parts removed', () => {
  it('always gives a linearizable history on correct replicas', async () => {
    let told = 0;
    await fc.assert(
      fc.property(fc.nat({ max: 2 ** 31 }), fc.integer({ min: 1, max: 30 }), fc.nat(), async (seed, percent, from) => {
        const recorder = new Recorder<RsmTypes>();
        await simulate(recorder.watch(ironrsmSimulation), run(seed, 250));
        const random = new Random(from);
        const schedule = recorder.scheduleWithClients
          .filter(() => random.chance(1 - percent / 100))
          .map((step) => ({ ...step, receives: step.receives.filter(() => random.chance(1 - percent / 100)) }));
        const { found, happened } = execute(ironrsmSimulation, recorder.cluster, schedule, { clients: true });
        expect(found).toBeUndefined();
        told += happened.filter((step) => !recorder.cluster.hosts.includes(step.node)).length;
      }),
      { numRuns: sized(1, 15) },
    );
    expect(told).toBeGreaterThan(0);
  });
});

describe('the clients of a schedule', () => {
  const [alice, replica, other] = [endPoint('10.9.9.9:1'), endPoint('10.0.0.1:7000'), endPoint('10.0.0.2:7000')];
  const key = Buffer.from('k');
  const session = 3;
  const request = (seqno: number, value: Uint8Array): RsmMessage => {
    return { tag: 'request', session, token: 1, seqno, floor: 1, until: natMax, value };
  };
  const clients = (): RsmScheduledClients =>
    new RsmScheduledClients({ replicas: [replica, other], app: kv, parameters: defaultParameters } as never);
  const [get, set] = [
    encodeCommand({ tag: 'get', key }),
    encodeCommand({ tag: 'set', key, value: Buffer.from('1'), when: 'always' }),
  ];

  it('leave two requests with one seqno open, because the reply could belong to either', () => {
    const own = clients();
    const sends = (seqno: number, operations: readonly Uint8Array[]): boolean =>
      own.sends({ source: alice, target: replica, message: request(seqno, joined(operations)) });
    const receives = (seqno: number, value: Uint8Array): boolean =>
      own.receives({ source: replica, target: alice, message: { tag: 'reply', session, seqno, time: 0, value } });
    expect([sends(5, [get]), sends(5, [get]), sends(5, [set])]).toEqual([true, true, true]);
    expect(receives(5, joined([kv.apply(kv.initial, set, 0).reply]))).toBe(false);
    // No order explains that a key was found that nobody set, so the set counts as possible.
    expect(sends(6, [get])).toBe(true);
    expect(receives(6, joined([kv.apply(kv.apply(kv.initial, set, 0).state, get, 0).reply]))).toBe(true);
    expect(own.judge()).toMatchObject({ answer: 'linearizable' });
  });

  it('ignore an operation that is not a command, and its reply', () => {
    const own = clients();
    const value = joined([Buffer.from([1, 2, 3]), get]);
    expect(own.sends({ source: alice, target: replica, message: request(1, value) })).toBe(true);
    const malformed = kv.apply(kv.initial, Buffer.from([1, 2, 3]), 0).reply;
    const replies = joined([malformed, kv.apply(kv.initial, get, 0).reply]);
    const reply: RsmMessage = { tag: 'reply', session, seqno: 1, time: 0, value: replies };
    expect(own.receives({ source: replica, target: alice, message: reply })).toBe(true);
    expect(own.judge()).toMatchObject({ answer: 'linearizable' });
  });

  it('use only the first reply to a request, and leave unanswered requests open', () => {
    const own = clients();
    const state = kv.apply(kv.initial, set, 0);
    const reply = (seqno: number, ...replies: readonly Uint8Array[]): boolean =>
      own.receives({
        source: replica,
        target: alice,
        message: { tag: 'reply', session, seqno, time: 0, value: joined(replies) },
      });
    own.sends({ source: alice, target: replica, message: request(1, joined([set])) });
    own.sends({ source: alice, target: replica, message: request(2, joined([get, get])) });
    const found = kv.apply(state.state, get, 0).reply;
    const missed = kv.apply(kv.initial, get, 0).reply;
    expect(reply(3, found)).toBe(false);
    expect(reply(2, found, found)).toBe(true);
    expect(reply(2, missed, missed)).toBe(false);
    // The set may have happened, since its reply was never taken.
    expect(own.judge()).toMatchObject({ answer: 'linearizable' });
    own.sends({ source: alice, target: replica, message: request(3, joined([get])) });
    expect(reply(3, missed)).toBe(true);
    expect(own.judge()).toMatchObject({ answer: 'not' });
  });
});

describe('a run without progress', () => {
  let small: Made;
  beforeAll(async () => {
    const seed = await firstSeed((options) => simulate(stuckLock, { ...options, faults: ['loss', 'delay'] }));
    small = made(await stuckCounterexamples.make(run(seed, 300, ['loss', 'delay']), shrunkFully));
  });

  it('keeps few steps before the heal, and the fault that it needs', async () => {
    const { run: kept, violation, schedule } = small.counterexample;
    expect(violation).toMatchObject({ check: 'LIVE', code: 'NO_PROGRESS' });
    expect(schedule).toBeNull();
    expect(kept.faults).toEqual(['loss']);
    expect(small.healedAfter).toBeLessThan(300);
    expect(small).toMatchObject({ deterministic: true, minimal: true });
    expect(await stuckCounterexamples.replay(small.counterexample)).toMatchObject(
      E.right({ same: true, traceHash: small.counterexample.traceHash }),
    );
    // The same run of a lock that sends again.
    expect(await counterexamplesOf(lockSimulation).replay(small.counterexample)).toMatchObject(
      E.right({ same: false, found: undefined }),
    );
  });

  it('is exported with its last steps, the awaited condition, and the number of omitted steps', async () => {
    const shown = shownOf(await stuckCounterexamples.show(small.counterexample));
    const { leftOut = 0, healedAfter } = shown.window ?? {};
    expect(healedAfter).toBe(small.healedAfter);
    expect(leftOut + shown.steps.length).toBe(small.kept.steps);
    const page = htmlOf(shown, facts);
    expect(page).toContain('to hold the lock again');
    expect(page).toContain('The liveness bound expires here');
    expect(page).toMatch(/the faults heal after step \d+/);
    expect(shivizOf(shown).trimEnd()).toMatch(/VIOLATION \(liveness\) NO_PROGRESS: .*$/);
    const { states } = JSON.parse(itfOf(shown, 'x')) as { readonly states: readonly unknown[] };
    expect(states.length).toBe(shown.steps.length + 1);
  });

  it.runIf(isCampaign)('shows only its last steps, with their actual starting states', async () => {
    const longer = made(await rsmWithoutAgreement.make(run(5, 400, []), unshrunk)).counterexample;
    const shown = shownOf(await rsmWithoutAgreement.show(longer));
    expect(shown.steps.length).toBe(200);
    expect(shown.window?.leftOut).toBeGreaterThan(200);
    for (const host of shown.hosts) {
      const first = shown.steps.find((step) => step.scheduled.node === host);
      expect(first?.before).toEqual(shown.initial.get(host));
    }
    // Most packets that are received were sent within the window, though an equal one may have been sent before.
    const { events } = spaceTimeOf(shown);
    const earlier = events.filter((event) => event.tag === 'send' && shown.hosts.includes(event.on));
    // The others were on their way when it began.
    const firstId = shown.steps[0]?.scheduled.id ?? 0;
    const received = shown.steps.flatMap(({ scheduled }) => scheduled.receives);
    const onTheirWay = received.filter(
      ({ source, origin }) => shown.hosts.includes(source) && (origin?.step ?? firstId) < firstId,
    );
    expect(earlier.length).toBe(onTheirWay.length);
    expect(earlier.length).toBeLessThan(received.length / 4);
  });
});

/** IronRSM, of which more is demanded than it can do. */
const rsmWithoutAgreement = counterexamplesOf({
  ...ironrsmSimulation,
  draw: (random, options) => ({
    ...ironrsmSimulation.draw(random, options),
    progress: () => ({ withinSteps: 100, withinMs: 1_000, reached: () => false, waitingFor: () => ['the impossible'] }),
  }),
});
