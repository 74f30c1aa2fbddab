/** The gateway against real etcd. Whatever this test leaves out of the comparison is listed in docs/etcd.md. */
import { isDeepStrictEqual } from 'node:util';
import { expect, test, vi } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { sized } from '../campaign-size.js';
import { expectHealthy } from '../quota/processes.js';
import { type Kv, patiently, type Reply, type TestClient, type TestStream } from './client.js';
import { follow, post } from './json-client.js';
import { connect, gatewaysForTest, isInstalled, portOf, startEtcd } from './processes.js';
import { RandomCalls } from './random-calls.js';

const callsPerRound = 250;

/** Without the server's identity, the order of sets, and the seconds that a lease has already used. */
const comparable = (reply: Reply): unknown =>
  JSON.parse(
    JSON.stringify(reply, (name, value) => {
      if (name === 'header') return value.revision ?? '0';
      if (name === 'keys' || name === 'leases') return value.map((item: unknown) => JSON.stringify(item)).sort();
      return name === 'TTL' && reply.grantedTTL !== undefined ? Math.ceil(value / 1000) : value;
    }),
  );

/** Whether this etcd is release 3.6 or later. */
const isCurrent = async (port: number): Promise<boolean> => {
  const { etcdserver } = (await (await fetch(`http://127.0.0.1:${port}/version`)).json()) as { etcdserver: string };
  return !/^3\.[45]\./.test(etcdserver);
};

const mistakeInTxn = /(requested lease|key) not found|required revision/;

/**
 * Leaves out where the gateway keeps to 3.5 and later releases differ: the lease in a keys-only read, the field `error`
 * in JSON, and which of a transaction's mistakes is reported.
 */
const comparableToCurrent = (reply: Reply, request: unknown): unknown => {
  const asked = JSON.stringify(request);
  const error = reply.message ?? reply.error;
  if (/txn/i.test(asked) && mistakeInTxn.test(String(error))) return 'a mistake in the transaction';
  if (error !== undefined) return { status: reply.status, code: reply.code, error };
  const withoutLeases = (name: string, value: unknown): unknown =>
    name === 'kvs' ? (value as readonly Kv[]).map((kv) => (kv.value ? kv : { ...kv, lease: undefined })) : value;
  return comparable(/keys_?only/i.test(asked) ? JSON.parse(JSON.stringify(reply, withoutLeases)) : reply);
};

/** What each watch has received, however it was divided into responses. */
const received = ({ replies }: TestStream): Record<string, unknown[]> => {
  const byWatch: Record<string, unknown[]> = {};
  for (const { watchId = '0', events = [], compactRevision } of replies)
    byWatch[String(watchId)] = [
      ...(byWatch[String(watchId)] ?? []),
      ...events,
      ...(compactRevision ? [{ compactRevision }] : []),
    ];
  return byWatch;
};

const sideOf = (client: TestClient) => ({
  client,
  watch: client.stream(),
  renewals: client.stream('Lease/LeaseKeepAlive'),
});

test.skipIf(!isInstalled('etcd')).each(sized([1], [1, 2, 3, 4]))(
  'random calls get the same replies, revisions and events from etcd and from the gateway (seed %i)',
  async (seed) => {
    const [cluster, port] = await Promise.all([gatewaysForTest({ nodes: 1, durable: false }), startEtcd()]);
    const [gateway, etcd] = await Promise.all([connect(portOf(cluster.node('r1'))), connect(port)]);
    const shown: typeof comparableToCurrent = (await isCurrent(port)) ? comparableToCurrent : comparable;
    const random = new Random(seed);
    const calls = new RandomCalls(random);
    const errors = new Set<string | undefined>();
    let [compacted, events] = [0, 0];
    for (let round = 0; round < sized(750, 12_500) / callsPerRound; round++) {
      const [ours, theirs] = [sideOf(gateway), sideOf(etcd)];
      const both = async (request: unknown, ask: (side: typeof ours) => Promise<Reply>): Promise<Reply> => {
        const [actual, expected] = await Promise.all([ask(ours), ask(theirs)]);
        expect(shown(actual, request), `round ${round}: ${JSON.stringify(request)}`).toEqual(shown(expected, request));
        return expected;
      };
      const watchesAgree = async (): Promise<void> => {
        // Both sides may still lack the last events. A write to the marker's watch flushes them.
        const { header } = await both('marker', ({ client }) => client.call('KV/Put', { key: 'c' }));
        const isFlushed = (): boolean => theirs.watch.events.some(({ kv }) => kv.modRevision === header?.revision);
        const count = ({ watch }: typeof ours): number =>
          watch.events.length + watch.replies.filter(({ canceled }) => canceled).length;
        await vi
          .waitUntil(
            () =>
              isFlushed() &&
              count(ours) === count(theirs) &&
              isDeepStrictEqual(received(ours.watch), received(theirs.watch)),
            { timeout: 20_000, interval: 5 },
          )
          .catch(() => expect(received(ours.watch)).toEqual(received(theirs.watch)));
      };
      for (let i = 0; i < 8; i++) {
        const start = random.pick([0, calls.nearby(), calls.nearby() + 10]);
        const createRequest = {
          ...calls.keyRange(),
          // Older releases of etcd lose the deletes of the compacted revision itself.
          startRevision: start === compacted ? 0 : start,
          prevKv: random.chance(0.5),
          filters: random.pick([[], [], [0], [1]]),
          // etcd keeps the ID of a watch that it has canceled.
          watchId: start < compacted && start > 0 ? 100 + i : random.pick([0, 0, 2, 50]),
        };
        await both(createRequest, ({ watch }) => watch.ask({ createRequest }, ({ created }) => created));
      }
      // etcd catches up on old revisions in the background. Once this last watch has its event, all have caught up.
      const marker = await both('marker', ({ client }) => client.call('KV/Put', { key: 'c' }));
      const last = { createRequest: { key: 'c', startRevision: marker.header?.revision, watchId: 99 } };
      await both(last, ({ watch }) => watch.ask(last, (reply) => reply.watchId === '99' && reply.events));
      for (let i = 0; i < callsPerRound; i++) {
        const [name, request] = calls.next();
        // etcd looks up previous values only when it sends an event.
        if (name === 'KV/Compact') await watchesAgree();
        const reply = await both([name, request], ({ client }) => client.call(name, request));
        calls.revision = Number(reply.header?.revision ?? calls.revision);
        if (name === 'KV/Compact' && !reply.error) compacted = (request as { revision: number }).revision;
        errors.add(reply.error);
      }
      const renewal = { ID: calls.lease() };
      await both(renewal, ({ renewals }) => renewals.ask(renewal));
      await watchesAgree();
      events += theirs.watch.events.length;
      for (const { watch, renewals } of [ours, theirs]) for (const { call } of [watch, renewals]) call.cancel();
    }
    expect(events).toBeGreaterThan(100);
    expect(errors.size).toBeGreaterThanOrEqual(9);
    expectHealthy(cluster.nodes);
  },
  sized(180_000, 900_000),
);

const enumNames: Readonly<Record<string, readonly string[]>> = {
  sortOrder: ['NONE', 'ASCEND', 'DESCEND'],
  sortTarget: ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'],
  result: ['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL'],
  target: ['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'],
};

/** A request as JSON, with each name, enum and integer in either of its spellings. */
const spelled = (request: object, random: Random): string =>
  JSON.stringify(request, (name, value) => {
    if (['key', 'value', 'rangeEnd'].includes(name)) return btoa(value);
    return typeof value === 'number'
      ? enumNames[name]
        ? random.pick([value, enumNames[name][value]])
        : String(value)
      : value;
  })
    .replace(/"[a-z]\w+":/g, (name) => random.pick([name, name.replace(/[A-Z]/g, '_$&').toLowerCase()]))
    .replace(/"(-?\d+)"/g, (quoted, bare: string) => random.pick([quoted, bare]));

const pathOf = (name: string): string => name.replace('/Lease', '/').replace('Compact', 'Compaction').toLowerCase();

test.skipIf(!isInstalled('etcd')).each(sized([5], [5, 6]))(
  'random calls, locks and elections get the same JSON from etcd and from the gateway (seed %i)',
  async (seed) => {
    const [cluster, etcd] = await Promise.all([gatewaysForTest({ nodes: 1, durable: false }), startEtcd()]);
    const gateway = portOf(cluster.node('r1'));
    await Promise.all([connect(gateway), connect(etcd)]);
    const isNew = await isCurrent(etcd);
    const shown: typeof comparableToCurrent = isNew ? comparableToCurrent : comparable;
    const both = async (path: string, body: object | string): Promise<Reply> => {
      const [actual, expected] = await Promise.all([post(gateway, path, body), post(etcd, path, body)]);
      // Builds of etcd differ in the HTTP status of FAILED_PRECONDITION.
      const status = expected.status === 412 ? 400 : expected.status;
      const request = `${path} ${JSON.stringify(body)}`;
      expect(shown(actual, request), request).toEqual(shown({ ...expected, status }, request));
      return expected;
    };
    const create_request = { key: 'AA==', range_end: 'AA==', prev_kv: true };
    const [ours, theirs] = [follow(gateway, 'watch', { create_request }), follow(etcd, 'watch', { create_request })];
    await vi.waitUntil(() => ours[0]?.created && theirs[0]?.created, patiently);
    const eventsOf = (lines: readonly Reply[]) => lines.flatMap(({ events = [] }) => events);
    const watchesAgree = async (): Promise<void> => {
      const { header } = await both('kv/put', { key: btoa('c') });
      for (const lines of [ours, theirs])
        await expect
          .poll(() => eventsOf(lines).at(-1)?.kv, patiently)
          .toMatchObject({ mod_revision: header?.revision });
      expect(eventsOf(ours)).toEqual(eventsOf(theirs));
    };
    const random = new Random(seed);
    const calls = new RandomCalls(random);
    for (let i = 0; i < sized(300, 5000); i++) {
      const [name, request] = calls.next();
      if (name === 'KV/Compact') await watchesAgree();
      calls.revision = Number((await both(pathOf(name), spelled(request, random))).header?.revision ?? calls.revision);
      if (i % 25 === 0) await both('lease/keepalive', { ID: calls.lease() });
    }
    const [name, value] = [btoa('queue'), btoa('next')];
    await both('lock/lock', { name, lease: 77 });
    for (const lease of ['77', '-9223372036854775808']) {
      await both('lease/grant', { ID: lease, TTL: 5000 });
      await both('lock/unlock', { key: (await both('lock/lock', { name, lease })).key });
      const { leader } = await both('election/campaign', { name, lease, value: name });
      for (const step of ['leader', 'proclaim', 'leader', 'resign', 'leader', 'proclaim', 'resign'])
        await both(`election/${step}`, { name, leader, value });
    }
    for (const path of ['lock/unlock', 'election/resign', 'auth/authenticate', 'kv/put']) await both(path, '');
    await both('kv/put', '{"key":"YW\\nFh","lease":null,"x":[1]}');
    // Older releases take only padded, standard base64. Newer ones word the errors of their parser differently.
    for (const body of isNew ? ['{"key":"YQ"}', '{"key":"YWFh-_-_"}'] : ['{"key":"Y Q="}', '{"key":'])
      await both('kv/put', body);
    await watchesAgree();
    expect(eventsOf(theirs).length).toBeGreaterThan(50);
    expectHealthy(cluster.nodes);
  },
  sized(180_000, 900_000),
);
