/** What a client of IronKV gave up happened before that, or never (README.md, "Why this is safe"). */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { natMax } from '../../src/spec/nat.js';
import type { Packet } from '../../src/spec/packet.js';
import { HostTimes } from '../../systems/ironkv/client/host-times.js';
import type { KvMessage } from '../../systems/ironkv/shared/messages.js';
import { type Client, good, increment, World } from './client-world.js';
import { get, HostCluster, hostAt, session, set, short } from './host-cluster.js';

describe('a host', () => {
  it("executes a write or an ordered read only before the request's deadline", () => {
    const cluster = new HostCluster();
    const until = cluster.nowMs + 10;
    cluster.nowMs = until - 1;
    expect(short(cluster.request(set('k', 'a'), { until }))).toBe('done true');
    cluster.nowMs = until;
    expect(short(cluster.request(set('k', 'b'), { seqno: 1, until }))).toBe('refused TOO_LATE');
    expect(short(cluster.request(get('k'), { seqno: 1, until, ordered: true }))).toBe('refused TOO_LATE');
    expect(short(cluster.request(get('k'), { seqno: 1, until }))).toBe('value a');
    expect(short(cluster.request(set('k', 'b'), { seqno: 1, until: until + 1 }))).toBe('done true');
  });

  it('answers a retry of an executed request, however late it arrives', () => {
    const cluster = new HostCluster();
    const until = cluster.nowMs + 1;
    expect(short(cluster.request(increment('k'), { until }))).toBe('number 1');
    cluster.nowMs += 1000;
    expect(short(cluster.request(increment('k'), { until }))).toBe('number 1');
  });

  it('says that a session has expired, and not that its request is too late', () => {
    const cluster = new HostCluster(1, { sessionsMax: 8 });
    for (let n = 0; n < 9; n++) cluster.request(increment('k'), { of: session(n) });
    expect(short(cluster.request(increment('k'), { seqno: 1, until: 0 }))).toBe('refused SESSION_EXPIRED');
  });

  it('includes its clock in each reply, and does not count late requests as refused', () => {
    const cluster = new HostCluster(2);
    const time = cluster.nowMs;
    expect(cluster.ask({ tag: 'open', nonce: 1 })).toMatchObject([{ tag: 'opened', time }]);
    expect(cluster.request(get('k'))).toMatchObject({ tag: 'reply', time });
    expect(cluster.request(get('k'), { host: 1 })).toMatchObject({ tag: 'redirect', time });
    expect(cluster.request(increment('k'), { until: time })).toMatchObject({ tag: 'refused', time });
    expect(cluster.host().counters.requestsRefused).toBe(0);
  });
});

/** Keeps what the client sends to hosts from now on, instead of delivering it. */
const heldBack = (world: World, client: Client): readonly Packet<KvMessage>[] => {
  const held: Packet<KvMessage>[] = [];
  world.isLost = (packet) => {
    if (packet.source !== client.me) return false;
    held.push(packet);
    return true;
  };
  return held;
};

const valueAt = (world: World, key: string): string | undefined => {
  const reader = world.client();
  const id = reader.ask(get(key));
  world.run();
  return reader.told(id);
};

describe('a write that its client abandoned', () => {
  it.each([false, true])('does not overwrite what another client wrote since (ordered: %s)', (ordered) => {
    const world = new World(1, good, 2);
    const [first, second] = [world.client({ ordered }), world.client()];
    first.ask(set('k', 'before'));
    world.run();
    const held = heldBack(world, first);
    const given = first.ask(set('k', 'late'), 300);
    world.run();
    expect(first.told(given)).toBe('Timeout');
    second.ask(set('k', 'after'));
    world.run();
    // The range moves there and back: whoever owns it is asked.
    for (const [from, to] of [
      [0, 1],
      [1, 0],
    ] as const) {
      for (const { message } of held) {
        for (const host of [0, 1]) world.hosts.put(host, first.me, message);
      }
      world.pass(20);
      expect(valueAt(world, 'k')).toBe('after');
      world.shard('', null, from, to);
      world.pass(200);
    }
    expect(held.length).toBeGreaterThan(2);
  });
});

describe('a client', () => {
  /** The requests for writes that it sent: `until`, and to whom. */
  const asked = ({ sent }: Client): readonly { readonly host: number; readonly until: number }[] =>
    sent.flatMap(({ host, message }) => (message.tag === 'request' ? [{ host, until: message.until }] : []));

  it("learns an unknown host's clock from a first request, and retries at once", () => {
    const world = new World(2, good, 2);
    world.shard('', null, 0, 1);
    world.pass(20);
    const client = world.client({ random: () => 0, retryMs: 10_000, retryMsMax: 10_000 });
    const begun = world.nowMs;
    const id = client.ask(increment('k'), 5000);
    world.run();
    expect(client.told(id)).toBe('1');
    expect(world.nowMs - begun).toBeLessThan(20);
    const [opener, unknown, known, ...more] = asked(client);
    expect(opener).toMatchObject({ host: 0 });
    expect(unknown).toEqual({ host: 1, until: 0 });
    expect(known?.until).toBeGreaterThan(begun + 4900);
    expect(more).toEqual([]);
  });

  it('sends requests without a deadline if it has no timeout', () => {
    const world = new World(3, good, 1);
    const client = world.client();
    client.ask(increment('k'));
    world.run();
    expect(asked(client)).toEqual([{ host: 0, until: natMax }]);
  });

  it.each([false, true])(
    'does not retry because of an old copy while another is in flight (ordered: %s)',
    (ordered) => {
      const world = new World(4, good, 1);
      const client = world.client({ ordered, retryMs: 10_000, retryMsMax: 10_000 });
      client.ask(increment('k'), 5000);
      world.run();
      client.ask(increment('k'), 5000);
      const last = client.sent.at(-1)?.message;
      if (last?.tag !== 'request') throw new Error('it sends at once');
      const count = client.sent.length;
      const { session: of, seqno, until } = last;
      const late = (time: number): KvMessage => ({ tag: 'refused', session: of, seqno, time, reason: 'TOO_LATE' });
      client.core.onPacket(hostAt(0), late(until - 1), world.nowMs);
      expect(client.sent).toHaveLength(count);
      client.core.onPacket(hostAt(0), late(until), world.nowMs);
      expect(client.sent).toHaveLength(count + 1);
      expect(asked(client).at(-1)?.until).toBeGreaterThan(until);
    },
  );

  it("lets an ordered session's requests execute until the first times out, which ends them all", () => {
    const world = new World(5, good, 1);
    const client = world.client({ ordered: true });
    client.ask(increment('k'));
    world.run();
    world.isLost = () => true;
    const begun = world.nowMs;
    client.ask(increment('k'), 300);
    client.ask(increment('k'), 5000);
    expect(
      asked(client)
        .slice(-2)
        .every(({ until }) => until > begun && until < begun + 300),
    ).toBe(true);
    world.run();
    expect(world.nowMs).toBe(begun + 300);
  });
});

describe("a deadline converted to a host's clock", () => {
  /** Clocks that cut off fractions, the host's at `rate` of the client's. */
  const clocks = fc.record({
    rate: fc.double({ min: 1 - 1 / 1024, max: 1.5, noNaN: true }),
    hostMs: fc.double({ min: 0, max: 1e9, noNaN: true }),
    clientMs: fc.double({ min: 0, max: 1e9, noNaN: true }),
    travelMs: fc.double({ min: 0, max: 100, noNaN: true }),
    timeoutMs: fc.integer({ min: 0, max: 1e8 }),
  });

  it("has passed when the client times out, if the host's clock is at most a thousandth slower", async () => {
    await fc.assert(
      fc.property(clocks, ({ rate, hostMs, clientMs, travelMs, timeoutMs }) => {
        const times = new HostTimes();
        const heardAtMs = Math.floor(clientMs + travelMs);
        times.heard(3, Math.floor(hostMs), heardAtMs);
        const deadlineMs = heardAtMs + timeoutMs;
        const elapsedMs = Math.max(travelMs, deadlineMs - clientMs);
        expect(times.at(3, deadlineMs)).toBeLessThanOrEqual(Math.floor(hostMs + elapsedMs * rate));
        expect(times.at(3, deadlineMs)).toBeGreaterThanOrEqual(Math.floor(hostMs) + timeoutMs * (1 - 1 / 1024) - 2);
      }),
    );
  });

  it('is zero if the host reported no time, and stays within the integer range', () => {
    const times = new HostTimes();
    expect([times.at(0, 100), times.at(0, Infinity)]).toEqual([0, natMax]);
    times.heard(0, natMax, 0);
    expect(times.at(0, 1e6)).toBe(natMax);
    // A host that began anew: what it tells now counts.
    times.heard(0, 5, 10);
    expect(times.at(0, 10)).toBe(5);
  });
});
