/** What `ironkeel bench` asks, when, and how it counts: with clients whose answers the test gives. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Workload } from '../../src/define/tools/bench.js';
import { Random } from '../../src/platform/random.js';
import { E } from '../../src/spec/prelude.js';
import { ClosedLoop } from '../../src/tools/bench/closed-loop.js';
import type { LoopPort, Operation } from '../../src/tools/bench/load-clients.js';
import { OpenLoop } from '../../src/tools/bench/open-loop.js';
import type { Ending } from '../../src/tools/bench/tally.js';
import { operationsOf, type StoreRequests } from '../../src/tools/bench/workload.js';
import { latest, scattered, scrambledZipfian, Zipfian } from '../../src/tools/bench/zipfian.js';
import { Bench } from './command-line.js';

const drawing = (seed: number): (() => number) => {
  const random = new Random(seed);
  return () => random.next();
};

/** How often each number comes. */
const counted = (draw: () => number, times: number): ReadonlyMap<number, number> => {
  const counts = new Map<number, number>();
  for (let i = 0; i < times; i++) {
    const drawn = draw();
    counts.set(drawn, (counts.get(drawn) ?? 0) + 1);
  }
  return counts;
};

describe("YCSB's key distributions", () => {
  it('sample ranks with Zipfian frequencies', () => {
    const random = drawing(1);
    const ranks = new Zipfian(1000);
    const times = 200_000;
    const counts = counted(() => ranks.rank(random()), times);
    const zeta = Array.from({ length: 1000 }, (_, i) => 1 / (i + 1) ** 0.99).reduce((a, b) => a + b);
    // The first two are exact, the others approximated (Gray et al., figure 5).
    for (const rank of [0, 1]) expect((counts.get(rank) ?? 0) / times).toBeCloseTo(1 / (rank + 1) ** 0.99 / zeta, 2);
    expect(Math.max(...counts.keys())).toBeLessThan(1000);
    expect(counts.size).toBeGreaterThan(900);
  });

  it('scatter popular records by FNV-1a', () => {
    // The hash of eight zero bytes, as a signed number without its sign.
    let hash = 0xcbf29ce484222325n;
    for (let i = 0; i < 8; i++) hash = (hash * 0x100000001b3n) % 2n ** 64n;
    expect(scattered(0)).toBe(hash >= 2n ** 63n ? 2n ** 64n - hash : hash);
    const counts = counted(scrambledZipfian(1000, drawing(2)), 50_000);
    const [most] = [...counts].sort((a, b) => b[1] - a[1]);
    expect(most?.[0]).toBe(Number(scattered(0) % 1000n));
    expect(Math.max(...counts.keys())).toBeLessThan(1000);
  });

  it('ask for the hundred most popular records a fifth of the time', () => {
    const counts = counted(scrambledZipfian(1e9, drawing(2)), 20_000);
    const popular = Array.from({ length: 100 }, (_, rank) => counts.get(Number(scattered(rank) % 10n ** 9n)) ?? 0);
    // The sum of 1/i^0.99 up to 100 is 5.29, and 26.47 over all ranks.
    expect(Math.abs(popular.reduce((a, b) => a + b) / 20_000 - 5.29 / 26.47)).toBeLessThan(0.02);
  });

  it('prefer the newest records, even as more are inserted', () => {
    let there = 100;
    const choose = latest(() => there, drawing(3));
    for (const count of [100, 150, 1000]) {
      there = count;
      const counts = counted(choose, 20_000);
      const [most] = [...counts].sort((a, b) => b[1] - a[1]);
      expect(most?.[0]).toBe(count - 1);
      expect(Math.max(...counts.keys())).toBe(count - 1);
      expect(Math.min(...counts.keys())).toBeGreaterThanOrEqual(0);
    }
  });
});

interface Asked {
  readonly does: 'read' | 'write' | 'scan';
  readonly record: number;
  readonly count?: number;
}

const store: StoreRequests<Asked, boolean> = {
  read: (record) => ({ asked: { does: 'read', record }, accept: (done) => done }),
  write: (record) => ({ asked: { does: 'write', record }, accept: (done) => done }),
  scan: (record, count) => ({ asked: { does: 'scan', record, count }, accept: (done) => done }),
};

const kindOf = ({ asked, next }: Operation<Asked, boolean>): string =>
  next === undefined ? asked.does : `${asked.does}, ${next.asked.does}`;

describe('the workloads of YCSB', () => {
  it.each<[Workload, Record<string, number>]>([
    ['a', { read: 0.5, write: 0.5 }],
    ['b', { read: 0.95, write: 0.05 }],
    ['c', { read: 1 }],
    ['d', { read: 0.95, write: 0.05 }],
    ['e', { scan: 0.95, write: 0.05 }],
    ['f', { read: 0.5, 'read, write': 0.5 }],
  ])('%s has the specified operation mix', (workload, shares) => {
    const next = operationsOf(workload, 1000, store, drawing(4));
    const kinds: Record<string, number> = {};
    for (let i = 0; i < 20_000; i++) {
      const operation = next();
      if (workload === 'd') operation.accept(true);
      const kind = kindOf(operation);
      kinds[kind] = (kinds[kind] ?? 0) + 1 / 20_000;
    }
    expect(Object.keys(kinds).sort()).toEqual(Object.keys(shares).sort());
    for (const [kind, share] of Object.entries(shares)) expect(kinds[kind]).toBeCloseTo(share, 1);
  });

  it('e scans 1 to 100 records, all known to exist', () => {
    const next = operationsOf('e', 1000, store, drawing(6));
    const scans = Array.from({ length: 5000 }, () => next().asked).filter(({ does }) => does === 'scan');
    expect(new Set(scans.map(({ count }) => count))).toEqual(new Set(Array.from({ length: 100 }, (_, i) => i + 1)));
    expect(Math.max(...scans.map(({ record, count = 0 }) => record + count))).toBe(1000);
  });

  it('d reads only records known to exist, and retries abandoned inserts', () => {
    const next = operationsOf('d', 10, store, drawing(5));
    const inserts: Operation<Asked, boolean>[] = [];
    while (inserts.length < 3) {
      const operation = next();
      if (operation.asked.does === 'write') inserts.push(operation);
      else expect(operation.asked.record).toBeLessThan(10);
    }
    expect(inserts.map(({ asked }) => asked.record)).toEqual([10, 11, 12]);
    inserts[0]?.accept(false);
    inserts[1]?.accept(true);
    let operation = next();
    for (; operation.asked.does === 'read'; operation = next()) expect(operation.asked.record).toBeLessThan(10);
    expect(operation.asked.record).toBe(10);
    operation.accept(true);
    const read = counted(() => next().asked.record, 200);
    expect(read.get(11)).toBeGreaterThan(0);
  });
});

/** A client that the test answers. */
class ByHand implements LoopPort<string, Ending> {
  readonly asked: { readonly id: number; readonly what: string }[] = [];
  /** All clients on its socket. */
  socket: ByHand[] = [this];
  #settled: (id: number, outcome: Ending) => void = () => undefined;
  #id = 0;

  request(what: string): number {
    this.asked.push({ id: ++this.#id, what });
    return this.#id;
  }

  onSettled(callback: (id: number, outcome: Ending) => void): void {
    this.#settled = callback;
  }

  /** Answers the request that waits longest. */
  answer(outcome: Ending = { tag: 'reply' }): void {
    const asked = this.asked.shift();
    if (asked !== undefined) this.#settled(asked.id, outcome);
  }

  onTime(): void {}

  another(): ByHand {
    const port = new ByHand();
    port.socket = this.socket;
    this.socket.push(port);
    return port;
  }

  async close(): Promise<void> {
    while (this.asked.length > 0) this.answer({ tag: 'failed', error: { tag: 'Closed', known: 'unknown' } });
  }
}

const accept = ({ tag }: Ending): boolean => tag === 'reply';

describe('a load generator', () => {
  afterEach(() => {
    vi.useRealTimers();
  });

  it('in a closed loop waits for each reply, and counts a two-request operation once', async () => {
    const port = new ByHand();
    const loop = await ClosedLoop.over<string, Ending>({
      ...{ clients: 1, bundle: 2 },
      openPort: async () => E.right(port),
      operation: (_client, n) => ({ asked: `read ${n}`, accept, next: { asked: `write ${n}`, accept } }),
    });
    loop.measure();
    const waiting = (): readonly string[] => port.asked.map(({ what }) => what);
    expect(waiting()).toEqual(['read 0', 'read 1']);
    port.answer();
    expect(waiting()).toEqual(['read 1', 'write 0']);
    port.answer({ tag: 'failed', error: { tag: 'Timeout', known: 'unknown' } });
    port.answer();
    expect(waiting()).toEqual(['read 2', 'read 3']);
    const failures = { 'Timeout, unknown': 1 };
    expect(loop.result()).toMatchObject({ answered: 1, errors: 1, failures });
    await loop.close();
    expect(port.asked).toEqual([]);
  });

  it('assigns its clients to the given number of sockets, round-robin', async () => {
    const opened: ByHand[] = [];
    const loop = await ClosedLoop.over<string, Ending>({
      ...{ clients: 5, sockets: 2, bundle: 1 },
      openPort: async () => E.right(opened[opened.push(new ByHand()) - 1] as ByHand),
      operation: (client) => ({ asked: String(client), accept }),
    });
    expect(opened.map(({ socket }) => socket.map(({ asked }) => asked[0]?.what).join())).toEqual(['0,2,4', '1,3']);
    await loop.close();
  });

  it('in an open loop sends on schedule, and measures latency from the scheduled time', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'] });
    const ports = [new ByHand(), new ByHand()];
    const unopened = [...ports];
    const loop = await OpenLoop.over<string, Ending>({
      ...{ clients: 2, rate: 100, timeoutMs: 1000 },
      openPort: async () => E.right(unopened.shift() as ByHand),
      operation: (client, n) => ({ asked: `${client}: ${n}`, accept }),
    });
    loop.measure();
    vi.advanceTimersByTime(35);
    expect(ports.map(({ asked }) => asked.map(({ what }) => what))).toEqual([
      ['0: 0', '0: 1'],
      ['1: 0', '1: 1'],
    ]);
    // Nobody was answered, and they are asked all the same.
    vi.advanceTimersByTime(65);
    expect(ports.map(({ asked }) => asked.length)).toEqual([5, 5]);
    for (const port of ports) while (port.asked.length > 0) port.answer();
    const { answered, p50Ms, p999Ms } = loop.result();
    expect(answered).toBe(10);
    // They were due at 0, 10, ... 90 ms, and answered at 100.
    expect(p50Ms).toBeCloseTo(55, -1);
    expect(p999Ms).toBeCloseTo(100, 0);
    await loop.close();
  });

  it('still processes replies when it falls behind, and counts the requests that it never sent', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'] });
    const port = new ByHand();
    const loop = await OpenLoop.over<string, Ending>({
      ...{ clients: 1, rate: 10_000_000, timeoutMs: 4 },
      openPort: async () => E.right(port),
      operation: () => ({ asked: '', accept }),
    });
    loop.measure();
    vi.advanceTimersByTime(3);
    expect(port.asked).toHaveLength(3 * 4096);
    // All that was due a millisecond ago was asked in the first two turns, or is given up.
    const errors = 20_000 - 2 * 4096;
    expect(loop.result()).toMatchObject({ errors, failures: { 'never asked, the load fell behind': errors } });
    await loop.close();
  });
});

describe('ironkeel bench', () => {
  const bench = new Bench();
  afterEach(() => bench.clean());

  it.each([
    [['rsm', '--workload', 'g'], '--workload takes a, b, c, d, e or f, not "g".'],
    [
      ['rsm', '--workload', 'a', '--op', 'get'],
      '--op cannot be combined with --workload, which chooses the operations. Remove it.',
    ],
    [['rsm', '--workload', 'a', '--app', 'counter'], '--workload requires --app kv'],
    [['kv', '--rate', '0'], '--rate takes a whole number from 1 to 10000000, not "0".'],
    [['rsm', '--clients', '2', '--sockets', '3'], '--sockets 3 exceeds the number of clients. Use at most 2'],
    [
      ['kv', '--rate', '9', '--bundle', '2'],
      '--bundle cannot be combined with --rate, where clients do not wait for replies',
    ],
    [['kv', '--nodes', '5'], '--nodes is not supported by the benchmark of ironkv. Remove it.'],
    [['judge', '--rate', '5'], '--rate does not apply to bench judge'],
  ])('refuses %j in one sentence', async (words, sentence) => {
    const { code, stdout, stderr } = await bench.run('bench', ...words);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr.startsWith(`ironkeel: ${sentence}`)).toBe(true);
    expect(stderr.trimEnd().split('\n')).toHaveLength(1);
  });
});
