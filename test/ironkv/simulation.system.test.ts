/** Hosts of IronKV in simulated clusters, under all faults but crashes, with everything judged. */
import { expect, test, vi } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import type { ClientProgram } from '../../src/checks/simulator/simulated-system.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import type { StepIo } from '../../src/host/step/step-io.js';
import { equalValues, fromPlain, toPlain } from '../../src/refinement/values/index.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import { E, O } from '../../src/spec/prelude.js';
import { KvClientHistory, Sequence } from '../../systems/ironkv/checks/simulation/history.js';
import { ironkvSimulation } from '../../systems/ironkv/checks/simulation/simulation.js';
import { type KvAction, KvHost } from '../../systems/ironkv/host/host.js';
import { Intake } from '../../systems/ironkv/host/intake.js';
import { ironkvProtocol } from '../../systems/ironkv/protocol/protocol.js';
import { ironkvDefinition } from '../../systems/ironkv/refinement/host.js';
import type { Outcome } from '../../systems/ironkv/shared/commands.js';
import type { KvMessage } from '../../systems/ironkv/shared/messages.js';
import { isCampaign, sized } from '../campaign-size.js';
import { RandomWalk } from './random-walk.js';

const faults = faultNames.filter((name) => name !== 'crash');

test('nothing is lost, duplicated or reordered between a client and its local host', async () => {
  const asked = 200;
  const told: number[] = [];
  const beside: typeof ironkvSimulation = {
    ...ironkvSimulation,
    draw: (random, options) => {
      const { constants, hosts } = ironkvSimulation.draw(random, options);
      const [host] = hosts;
      if (host === undefined) throw new Error('no host');
      const client: ClientProgram<KvMessage> = {
        beside: host,
        start: (io) => {
          const ask = (nonce: number): void => {
            expect(io.send(host, { tag: 'statusRequest', nonce, from: new Uint8Array(0) })).toBe(true);
            if (nonce + 1 < asked) io.after(1, () => ask(nonce + 1));
          };
          ask(0);
        },
        receive: ({ source, message }) => {
          expect(source).toBe(host);
          if (message.tag === 'status') told.push(message.nonce);
        },
      };
      return { constants, hosts, clients: [client] };
    },
  };
  const strengths = { loss: 1, duplicate: 1, reorder: 1, delay: 1 };
  const { found } = await simulate(beside, { seed: 3, steps: 400, faults: [], strengths, nodes: 2 });
  expect(found).toBeUndefined();
  expect(told).toEqual(Array.from({ length: asked }, (_, nonce) => nonce));
});

test('a history that no order explains is not linearizable', () => {
  const history = new KvClientHistory(64);
  expect(history.judge(true).answer).toBe('linearizable');
  history.spoil();
  expect(history.judge(true).answer).toBe('not');
});

test('in an ordered session, a request takes effect before the reply to a later request', () => {
  const [asker, writer] = ['10.0.2.1:9000', '10.0.2.2:9000'].map(endPoint) as [EndPoint, EndPoint];
  const [a, b] = [Buffer.from('a'), Buffer.from('b')];
  const judged = (sequence: Sequence | undefined): string => {
    const history = new KvClientHistory(64);
    const answer = (outcome: Outcome) => ({ tag: 'outcome', outcome }) as const;
    const first = history.asked(asker, 'one', { tag: 'get', key: a }, 1, { sequence });
    const later = history.asked(asker, 'two', { tag: 'get', key: b }, 2, { sequence });
    later(answer({ tag: 'value', value: null }), 3);
    const other = history.asked(writer, 'three', { tag: 'set', key: a, value: b, when: 'always' }, 4);
    other(answer({ tag: 'done', done: true }), 5);
    first(answer({ tag: 'value', value: b }), 6);
    return history.judge(true).answer;
  };
  expect(judged(undefined)).toBe('linearizable');
  expect(judged(new Sequence())).toBe('not');
});

test('some steps are cut short by long values', async () => {
  let cut = 0;
  const take = Intake.prototype.take;
  const spy = vi.spyOn(Intake.prototype, 'take').mockImplementation(function (this: Intake, io) {
    const packets = take.call(this, io);
    // Had it ended for want of packets, they would have no more bytes than a step may have.
    if (packets.length < receiveMax && carriedIn(packets) > stepBytesMax) cut++;
    return packets;
  });
  let [receiveMax, stepBytesMax] = [0, 0];
  // Few runs have such values. Seed 547 does; the later ones are tried only if it stops doing so.
  for (let seed = 547; seed < 580 && cut === 0; seed++) {
    const drawn: typeof ironkvSimulation = {
      ...ironkvSimulation,
      draw: (random, options) => {
        const cluster = ironkvSimulation.draw(random, options);
        ({ receiveMax, stepBytesMax } = cluster.constants.parameters);
        return cluster;
      },
    };
    const { found } = await simulate(drawn, { seed, steps: 200, faults, nodes: undefined });
    expect(found, `seed ${seed}`).toBeUndefined();
  }
  spy.mockRestore();
  expect(cut).toBeGreaterThan(0);
});

/** Bytes of the values that the packets carry, a lower bound of what counts where every value is long. */
const carriedIn = (packets: readonly Packet<KvMessage>[]): number => {
  let bytes = 0;
  for (const { message: m } of packets) {
    if (m.tag === 'request' && 'value' in m.command) bytes += m.command.value.length;
    if (m.tag === 'deliver' && m.body.tag === 'delegate') for (const { value } of m.body.pairs) bytes += value.length;
  }
  return bytes;
};

test.runIf(isCampaign)('a seed gives the same run twice', async () => {
  const [one, two] = await Promise.all(
    [7, 7].map((seed) => simulate(ironkvSimulation, { seed, steps: 200, faults, nodes: undefined })),
  );
  expect(one?.traceHash).toBe(two?.traceHash);
});

test('host crashes cause no violation', async () => {
  for (let seed = 700; seed < sized(702, 706); seed++) {
    const result = await simulate(ironkvSimulation, { seed, steps: 300, faults: ['crash', 'loss'], nodes: undefined });
    expect(result.found, `seed ${seed}`).toBeUndefined();
  }
});

test('a host that accepts unauthorized admin commands is caught before it replies', async () => {
  class Obedient extends KvHost {
    override next(io: StepIo<KvMessage, KvAction>): void {
      super.next({
        me: io.me,
        receiveAll: (countMax) => io.receiveAll(countMax),
        receive: () => io.receive(),
        clock: () => io.clock(),
        send: (target, message) => {
          const denies = message.tag === 'shardReply' && message.verdict === 'NOT_ADMINISTRATOR';
          io.send(target, denies ? { ...message, verdict: 'moving' } : message);
        },
        broadcast: (targets, message) => io.broadcast(targets, message),
        deliverToSelf: (message) => io.deliverToSelf(message),
        record: (action) => io.record(action),
        touch: (component, key) => io.touch(component, key),
      });
    }
  }
  const definition: typeof ironkvDefinition = {
    ...ironkvDefinition,
    createHost: (constants, me) => new Obedient(constants, me),
  };
  // Several, so that orders of both kinds are among them.
  let caught = 0;
  for (let seed = 1; seed < 60; seed++) {
    const options = { seed, steps: 400, faults: ['stranger'] as const, nodes: undefined };
    const { found } = await simulate({ ...ironkvSimulation, definition }, options);
    if (found === undefined) continue;
    expect(found).toMatchObject({ check: 'SEC', code: 'STRANGER_CHANGED_HOST', stoppedBeforeRelease: true });
    if (++caught === sized(1, 4)) return;
  }
  throw new Error('too few strangers gave orders');
});

test('a state that round-trips through a trace behaves like the original', () => {
  const walk = new RandomWalk(11);
  walk.run(600);
  for (const [me, state] of walk.cluster.hosts) {
    const read = fromPlain(JSON.parse(JSON.stringify(toPlain(ironkvDefinition.refinement.trace.strip(state)))));
    if (E.isLeft(read)) throw new Error(read.left);
    const initial = ironkvProtocol.init(state.constants.configuration, me);
    const restored = ironkvDefinition.refinement.trace.restore(initial, read.right);
    expect(equalValues(restored, state)).toBe(true);
    for (let witness = 0; witness < state.moves.length; witness++) {
      const step = { tag: 'delegate', witness, timeMs: 1 } as const;
      expect(O.isSome(ironkvProtocol.step(restored, step))).toBe(O.isSome(ironkvProtocol.step(state, step)));
    }
  }
});
