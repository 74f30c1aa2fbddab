/** Both sides of a watch, in virtual time. */
import { describe, expect, it } from 'vitest';
import { LatestValues } from '../../src/cluster/connect/latest-values.js';
import { renewalMs, watchedBytesMax } from '../../src/services/watch/messages.js';
import { WatchClient } from '../../src/services/watch/watch-client.js';
import { nodeWatchesMax, WatchServer } from '../../src/services/watch/watch-server.js';
import { endPoint } from '../../src/spec/endpoint.js';

const address = endPoint('10.0.0.1:7000');

/** One client and one leader. A message takes 1 ms, and a read 20 ms. */
class World {
  state = 0;
  reads = 0;
  evaluations = 0;
  evaluationMs = 0;
  isConnected = true;
  /** Up to this state, the read's dependencies hold. */
  unchangedUntil = -1;
  #nowMs = 0;
  readonly #due = new Map<() => void, number>();
  readonly server: WatchServer = new WatchServer({
    timers: { nowMs: () => this.#nowMs, at: (timeMs, callback) => this.#after(timeMs - this.#nowMs, callback) },
    watched: () => ({
      state: this.state,
      read: () => {
        this.evaluations++;
        this.#nowMs += this.evaluationMs;
        return Uint8Array.of(this.state);
      },
      dependenciesOf: () => (state) => state <= this.unchangedUntil,
    }),
    send: (_, bytes) => this.#after(1, () => this.isConnected && this.client.receive(address, bytes)),
  });
  readonly client: WatchClient = new WatchClient({
    firstId: 1,
    replicas: () => [address],
    send: (_, bytes) => this.#after(1, () => this.isConnected && this.server.receive(address, bytes)),
  });

  watch(request = Uint8Array.of(0)): { readonly values: readonly unknown[]; readonly cancel: () => void } {
    const values: unknown[] = [];
    const cancel = this.client.add({
      request,
      read: (done) => {
        this.reads++;
        const reply = Uint8Array.of(this.state);
        this.#after(20, () => done(reply));
      },
      onReply: ([value]) => values.push(value),
      onFull: () => values.push('full'),
    });
    return { values, cancel };
  }

  write(thenMs: number): void {
    this.state++;
    this.server.wake();
    this.run(thenMs);
  }

  renew(times: number): void {
    for (let i = 0; i < times; i++) {
      this.client.renew();
      this.run(renewalMs);
    }
  }

  run(ms: number): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; this.#nowMs++)
      for (const [callback, timeMs] of this.#due) if (timeMs <= this.#nowMs && this.#due.delete(callback)) callback();
  }

  #after(ms: number, callback: () => void): () => void {
    this.#due.set(callback, this.#nowMs + ms);
    return () => this.#due.delete(callback);
  }
}

describe('a watch', () => {
  it('reads nothing while its result stays, and shares its evaluation', () => {
    const world = new World();
    world.watch();
    world.watch();
    world.renew(20);
    expect(world).toMatchObject({ reads: 2, evaluations: 1 });
  });

  it('is not evaluated while the parts of the state that it read stay', () => {
    const world = new World();
    world.unchangedUntil = 2;
    const { values } = world.watch();
    world.run(100);
    for (const expected of [1, 1, 2]) {
      world.write(100);
      expect(world.evaluations).toBe(expected);
    }
    expect(values).toEqual([0, 3]);
  });

  it('gets a change that happens during its read, without a renewal', () => {
    const world = new World();
    const { values } = world.watch();
    world.run(50);
    world.write(10);
    world.write(50);
    expect(values).toEqual([0, 1, 2]);
  });

  it('recovers from a lost notification, a restart and a silent leader', () => {
    const world = new World();
    const { values } = world.watch(new Uint8Array(1000));
    world.run(50);
    world.isConnected = false;
    world.write(50);
    world.isConnected = true;
    world.renew(1);
    world.server.close();
    world.write(50);
    world.renew(1);
    world.isConnected = false;
    world.write(50);
    world.renew(3);
    expect(values).toEqual([0, 1, 2, 3]);
  });

  it('takes turns with the others while the leader is silent', () => {
    const world = new World();
    const watches = Array.from({ length: 32 }, () => world.watch());
    world.run(50);
    world.isConnected = false;
    world.write(50);
    world.renew(4);
    expect(world.reads).toBe(2 * 32);
    expect(watches.every(({ values }) => values.at(-1) === 1)).toBe(true);
  });

  it('is refused by a full leader, until others end or expire', () => {
    const world = new World();
    const [first] = Array.from({ length: nodeWatchesMax / 64 }, () => world.watch(new Uint8Array(watchedBytesMax)));
    world.run(50);
    const refused = world.watch();
    first?.cancel();
    const accepted = world.watch();
    world.run(6 * renewalMs);
    expect([refused.values[0], accepted.values]).toEqual(['full', [0]]);
    world.write(50);
    expect(world.server.size).toBe(0);
  });

  it("takes a fifth of the leader's time at most, and is not starved by steady writes", () => {
    const world = new World();
    world.evaluationMs = 2;
    const watches = Array.from({ length: 20 }, (_, i) => world.watch(Uint8Array.of(i)));
    for (let i = 0; i < 100; i++) world.write(10);
    expect(world.evaluations).toBeLessThanOrEqual(101);
    expect(Math.min(...watches.map(({ values }) => values.length))).toBeGreaterThan(3);
  });

  it('skips values for a slow consumer, but shows that one came back', async () => {
    const values = new LatestValues<number>(
      () => undefined,
      () => undefined,
    );
    for (const value of [3, 2, 1]) values.push(value);
    expect((await values.next()).value).toBe(1);
    for (const value of [2, 0, 1]) values.push(value);
    expect([(await values.next()).value, (await values.next()).value]).toEqual([0, 1]);
    const waiting = values.next();
    await values.return();
    expect((await waiting).done).toBe(true);
  });
});
