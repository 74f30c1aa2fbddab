/** The simulator's etcd clients and model, against the store and two gateways without a cluster. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { type WatchRequest, watchRequest } from '../../src/etcd/api/messages.js';
import { type LocalSession, runLocally } from '../../src/etcd/checks/local-run.js';
import { codecs, expectedOf } from '../../src/etcd/checks/model/calls.js';
import { refusals } from '../../src/etcd/checks/model/refusal.js';
import { emptyModel } from '../../src/etcd/checks/model/space.js';
import type { EtcdMonitor } from '../../src/etcd/checks/monitor.js';
import { Requests } from '../../src/etcd/checks/requests.js';
import { Replica } from '../../src/etcd/gateway/replica.js';
import { WatchStream } from '../../src/etcd/gateway/watch-stream.js';
import { init, next, type SpecStep } from '../../src/etcd/spec.js';
import { commandKinds, commandReply } from '../../src/etcd/store/commands.js';
import { completeRevision } from '../../src/etcd/store/state.js';
import { Random } from '../../src/platform/random.js';
import { holds } from '../../src/spec/check.js';
import { sized } from '../campaign-size.js';

const run = (seed: number, session?: LocalSession): EtcdMonitor =>
  runLocally(new Random(seed), seed % 4 === 2, session);

test('the store and the gateway agree with the model, and every command is executed', () => {
  // Only a restored store gets `date`, which restore.test.ts covers.
  const missing = new Set<string | undefined>(commandKinds.filter((kind) => kind !== 'date'));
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
  const writes = [{ key: 'a', value: Uint8Array.of(1), lease: '-7' }];
  const steps: SpecStep[] = [
    { tag: 'grant', id: '-7', ttlMs: 2000 },
    { tag: 'write', writes },
    { tag: 'compact', revision: 2 },
  ];
  const model = { ...emptyModel, spec: steps.reduce((s, step) => next(s, step, 0) ?? s, init), limitBytes: 0 };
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

test.each<[string, LocalSession]>([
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

const withLargeDelete = (seed: number): EtcdMonitor => runLocally(new Random(seed), false, undefined, true);

test('watches get their events and true progress during a large delete', () => {
  let states = 0;
  for (let seed = 1; seed <= sized(2, 40); seed++) {
    const monitor = withLargeDelete(seed);
    expect(monitor.judge(0), `seed ${seed}`).toEqual(holds);
    states += monitor.counts['large delete in progress'] ?? 0;
  }
  expect(states).toBeGreaterThan(0);
});

test('a gateway is reported if a large delete stops all its watches', () => {
  const { follow } = Replica.prototype;
  const stalling = new WeakSet<object>();
  const spy = vi.spyOn(Replica.prototype, 'follow').mockImplementation(function (this: Replica) {
    const { onAdvance } = this;
    if (onAdvance !== undefined && !stalling.has(onAdvance)) {
      this.onAdvance = () => completeRevision(this.state) === this.state.revision && onAdvance();
      stalling.add(this.onAdvance);
    }
    follow.call(this);
  });
  onTestFinished(() => spy.mockRestore());
  expect([1, 2, 3, 4, 5, 6].some((seed) => withLargeDelete(seed).hasFailed)).toBe(true);
});
