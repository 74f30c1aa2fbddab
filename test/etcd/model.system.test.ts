/** The simulator's etcd clients and model, against the store and two gateways without a cluster. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Random } from '../../src/checks/simulator/random.js';
import { VirtualTime } from '../../src/checks/simulator/virtual-time.js';
import type { LocalService } from '../../src/client/local-service.js';
import { type WatchRequest, watchRequest } from '../../src/etcd/api/messages.js';
import { startApiClients } from '../../src/etcd/checks/api-clients.js';
import { codecs, expectedOf } from '../../src/etcd/checks/model/calls.js';
import { refusals } from '../../src/etcd/checks/model/refusal.js';
import { emptyModel } from '../../src/etcd/checks/model/space.js';
import { EtcdMonitor } from '../../src/etcd/checks/monitor.js';
import { Requests } from '../../src/etcd/checks/requests.js';
import { speedUp, tracedEtcd } from '../../src/etcd/checks/traced.js';
import { Gateway } from '../../src/etcd/gateway/gateway.js';
import { WatchStream } from '../../src/etcd/gateway/watch-stream.js';
import { commandKinds, commandReply } from '../../src/etcd/store/commands.js';
import { type EtcdState, initialState } from '../../src/etcd/store/state.js';
import { holds } from '../../src/spec/check.js';
import { sized } from '../campaign-size.js';

type Execute = (command: Uint8Array) => Uint8Array;
type Session = (command: Uint8Array, execute: Execute) => Parameters<Parameters<LocalService['request']>[2]>[0];

const run = (seed: number, session: Session = (command, execute) => execute(command)): EtcdMonitor => {
  const [random, time, monitor] = [new Random(seed), new VirtualTime(), new EtcdMonitor()];
  const after = (ms: number, callback: () => void): void => void time.after(ms, callback);
  const soon = (callback: () => void): void => after(random.int(0, 2), callback);
  const listeners: (() => void)[] = [];
  let state = initialState;
  const install = (next: unknown): void => {
    state = next as EtcdState;
    monitor.committed(state, time.nowMs);
    for (const listener of listeners) if (random.chance(0.3)) listener();
  };
  const execute: Execute = (command) => {
    const applied = tracedEtcd.apply(state, command, time.nowMs);
    install(applied.state);
    return applied.reply;
  };
  const request = monitor.calls.observing((command, _, done) => soon(() => done(session(command, execute))));
  const steps = { onStep: (listener: () => void) => listeners.push(listener), afterSync: soon };
  const turns = { soon, nowMs: () => time.nowMs * speedUp };
  const gateways = [1, 2].map(() => new Gateway({ request, state: () => state }, steps, turns));
  const tick = (): void => {
    install(tracedEtcd.expiry?.sweep(state, time.nowMs));
    if (random.chance(0.03)) install(tracedEtcd.quota?.set(state, random.pick([8000, 30_000, 1e9])));
    after(10, tick);
  };
  tick();
  const world = { random, monitor, after, nowMs: () => time.nowMs, pickGateway: () => random.pick(gateways) };
  startApiClients({ ...world, hasLeases: () => true, isHealed: () => false });
  while (time.nowMs < 1500 && !monitor.hasFailed) time.runNext();
  return monitor;
};

test('the store and the gateway agree with the model, and every command is executed', () => {
  const missing = new Set<string | undefined>(commandKinds);
  for (let seed = 1; seed <= sized(2, 100); seed++) {
    const monitor = run(seed, (command, execute) => {
      missing.delete(commandKinds[command[0] ?? -1]);
      return execute(command);
    });
    expect(monitor.judge(0), `seed ${seed}`).toEqual(holds);
  }
  expect([...missing]).toEqual([]);
});

test('every field of every request is drawn, and so is every error', () => {
  const model = { ...emptyModel, spec: run(1).spec, limitBytes: 0 };
  const requests = new Requests(new Random(1), () => model.spec);
  const isSet = new Map<string, boolean>();
  const note = (parent: string, fields: object): void => {
    for (const [name, value] of Object.entries(fields)) {
      const path = `${parent}.${name}`;
      isSet.set(path, isSet.get(path) || (Boolean(value) && value !== '0' && value.length !== 0));
      if (Array.isArray(value)) for (const item of value) note(name, item);
    }
  };
  const missing = new Set<object>(Object.values(refusals));
  for (let i = 0; i < 3000; i++) {
    const [kind, fields] = requests.call();
    const request = codecs[kind][0].encode(fields);
    // These three share a message type.
    note(['renew', 'revoke', 'timeToLive'].includes(kind) ? 'lease' : kind, codecs[kind][0].decode(request));
    note('watch', watchRequest.decode(watchRequest.encode({ create: requests.watch() })).create ?? {});
    missing.delete(expectedOf(model, kind, request).response);
  }
  expect([...isSet].filter(([, set]) => !set)).toEqual([]);
  expect([...missing]).toEqual([]);
});

const failure = (rule: string): object => ({ left: { rule: expect.stringContaining(rule) } });

test.each<[string, Session]>([
  ['a call has the reply', (c, execute) => commandReply.encode({ ...commandReply.decode(execute(c)), details: 'no' })],
  ['a call takes effect', () => commandReply.encode({ revision: 1 })],
  ['at most once', (command, execute) => execute(command) && execute(command)],
])('a faulty session breaks the rule "%s"', (rule, session) => {
  expect(run(1, session).judge(0)).toMatchObject(failure(rule));
});

const { handle } = WatchStream.prototype;

const rewriting = (change: (request: WatchRequest) => Partial<WatchRequest>) => () =>
  vi.spyOn(WatchStream.prototype, 'handle').mockImplementation(function (this: WatchStream, request, done) {
    handle.call(this, { ...request, ...change(request) }, done);
  });

test.each([
  ['keeps reading', () => vi.spyOn(WatchStream.prototype, 'resume').mockReturnValue()],
  ['a progress request', rewriting(() => ({ progress: undefined }))],
  ['create or cancel', rewriting(() => ({ cancel: undefined }))],
  ['has the fields', rewriting(({ create }) => ({ create: create && { ...create, watchId: '0' } }))],
  ['each event once', rewriting(({ create }) => ({ create: create && { ...create, prevKv: false } }))],
])('a faulty stream breaks the rule "%s"', (rule, plant) => {
  const spy = plant();
  onTestFinished(() => spy.mockRestore());
  expect(run(1).judge(0)).toMatchObject(failure(rule));
});
