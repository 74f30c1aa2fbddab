/** A service that is asked for more than it can do, in virtual time (src/client/congestion-control.ts). */
import { describe, expect, it } from 'vitest';
import type { RetryOptions } from '../../src/client/retry-clock.js';
import type { ClientMachine } from '../../src/client/session-port.js';
import { ClientCore as RsmCore } from '../../src/replication/client/core.js';
import { ClientCore as KvCore } from '../../systems/ironkv/client/client.js';
import { noCounts } from '../../systems/ironkv/host/counters.js';
import type { KvMessage } from '../../systems/ironkv/shared/messages.js';
import { get, hostAt } from '../ironkv/host-cluster.js';

/** What the service can do: 200 requests a second. */
const requestMs = 5;
const timeoutMs = 1000;
const host = hostAt(0);

/** What a second of `run` brought. */
interface Second {
  answered: number;
  refused: number;
  unknown: number;
}

/** A client of a service that has it wait: `enqueue` takes what the service does when a message has its turn. */
type Client = (
  number: number,
  retries: RetryOptions,
  enqueue: (serve: (nowMs: number) => void) => boolean,
  ended: (error?: { readonly known: string; readonly message: string }) => void,
) => {
  readonly core: Pick<ClientMachine<never, never>, 'wakeAtMs' | 'onTime'>;
  readonly ask: (nowMs: number, timeoutMs: number) => void;
};

const ironkv: Client = (number, retries, enqueue, ended) => {
  const outcome = { tag: 'value', value: null } as const;
  const core: KvCore = new KvCore(
    { hosts: [host], ordered: false, window: 64, renewMs: Infinity, nonce: () => number, ...retries },
    {
      send: (_, m) =>
        enqueue((time) => {
          if (m.tag === 'open') core.onPacket(host, { tag: 'opened', session: { number, nonce: m.nonce }, time }, time);
          if (m.tag === 'request')
            core.onPacket(host, { tag: 'reply', session: m.session, seqno: m.seqno, time, outcome }, time);
        }),
      settled: (_, end) => ended(end.tag === 'outcome' ? undefined : end.error),
    },
  );
  return { core, ask: (nowMs, ms) => core.request(nowMs, get('k'), ms) };
};

const ironrsm: Client = (session, retries, enqueue, ended) => {
  // No two operations fit into a request, so that each costs the service the same.
  const core: RsmCore = new RsmCore(
    { replicas: [host], ordered: false, window: 64, requestBytesMax: 16, token: () => session, ...retries },
    {
      send: (_, m) =>
        enqueue((time) => {
          if (m.tag === 'open') core.onPacket(host, { tag: 'opened', token: m.token, session, time }, time);
          if (m.tag === 'request')
            core.onPacket(host, { tag: 'reply', session, seqno: m.seqno, time, value: m.value }, time);
        }),
      settled: (_, end) => ended(end.tag === 'reply' ? undefined : end.error),
    },
  );
  return { core, ask: (nowMs, ms) => core.request(nowMs, new Uint8Array(8), ms) };
};

/** A host that takes its time for each request, first come, first served, and is asked for `times` what it can do. */
const run = (client: Client, times: number, paced: boolean, seconds: number, clients = 10): readonly Second[] => {
  const told: Second[] = [];
  const queue: ((nowMs: number) => void)[] = [];
  let nowMs = 0;
  const ended = (error?: { readonly known: string }): void => {
    const second = told[Math.floor(nowMs / 1000)] as Second;
    if (error === undefined) second.answered++;
    else if (error.known === 'not executed') second.refused++;
    else second.unknown++;
  };
  const all = Array.from({ length: clients }, (_, i) => {
    const retries = { retryMs: 100, retryMsMax: 1000, paced, random: () => i / clients };
    return client(i, retries, (serve) => queue.push(serve) > 0, ended);
  });
  let asked = 0;
  for (; nowMs < seconds * 1000; nowMs++) {
    if (nowMs % 1000 === 0) told.push({ answered: 0, refused: 0, unknown: 0 });
    for (; asked < (nowMs * times) / requestMs; asked++) all[asked % clients]?.ask(nowMs, timeoutMs);
    if (nowMs % requestMs === 0) queue.shift()?.(nowMs);
    for (const { core } of all) if (core.wakeAtMs <= nowMs) core.onTime(nowMs);
  }
  return told;
};

describe.each(Object.entries({ ironkv, ironrsm }))('%s, at ten times its capacity', (_, client) => {
  it('sustains 90 percent of its capacity, and reports the other requests as not executed in time', () => {
    const later = run(client, 10, true, 10).slice(4);
    for (const { answered, refused, unknown } of later) {
      expect(answered).toBeGreaterThan(180);
      expect(answered + refused + unknown).toBeGreaterThan(1800);
      expect(unknown).toBeLessThan(10);
    }
  });

  it('does the same if one request from each client takes longer than the retry interval', () => {
    // The clients take the first, queued replies for a long distance, until the queue has once drained.
    const later = run(client, 10, true, 16, 50).slice(10);
    for (const { answered, unknown } of later) {
      expect(answered).toBeGreaterThan(160);
      expect(unknown).toBeLessThan(10);
    }
  });

  it('answers almost no requests without client congestion control', () => {
    const later = run(client, 10, false, 3).slice(2);
    const answered = later.reduce((sum, second) => sum + second.answered, 0);
    expect(answered).toBeLessThan(later.length * 40);
  });

  it('answers all requests again soon after the load drops', () => {
    const seconds = run(client, 0.8, true, 5);
    expect(seconds.at(-1)).toMatchObject({ refused: 0, unknown: 0 });
  });
});

/** How 500 requests end that are made at once, where a message that is sent at a time takes `delayMs` of it. */
const burst = (client: Client, waitsMs: number, delayMs: (nowMs: number) => number) => {
  const ends: Record<string, number> = {};
  const due = new Map<number, ((nowMs: number) => void)[]>();
  let nowMs = 0;
  const enqueue = (serve: (nowMs: number) => void): boolean => {
    const atMs = nowMs + delayMs(nowMs);
    due.set(atMs, [...(due.get(atMs) ?? []), serve]);
    return true;
  };
  const { core, ask } = client(
    1,
    { retryMs: 100, retryMsMax: 1000, paced: true, random: () => 0.5 },
    enqueue,
    (error) => {
      const how = error === undefined ? 'answered' : error.message.startsWith('OVERLOADED') ? 'refused' : 'late';
      ends[how] = (ends[how] ?? 0) + 1;
    },
  );
  for (let i = 0; i < 500; i++) ask(0, waitsMs);
  for (; nowMs <= waitsMs; nowMs++) {
    for (const serve of due.get(nowMs) ?? []) serve(nowMs);
    if (core.wakeAtMs <= nowMs) core.onTime(nowMs);
  }
  return ends;
};

describe.each(Object.entries({ ironkv, ironrsm }))('%s, with more requests than may be in flight', (_, client) => {
  it.each([8000, 15_000])('abandons no request during an outage of %i ms', (outageMs) => {
    // The first answers afterwards are slow enough for the client to look at what waits.
    const delayMs = (nowMs: number): number =>
      nowMs < 100 || nowMs > outageMs + 2000 ? 30 : nowMs < outageMs ? Infinity : 400;
    expect(burst(client, 30_000, delayMs)).toEqual({ answered: 500 });
  });

  it('sends no request that would be answered too late, if every reply takes seconds', () => {
    expect(Object.keys(burst(client, 60_000, () => 5000)).sort()).toEqual(['answered', 'refused']);
  });
});

/** The answers of the last five seconds, after three times the hosts' capacity was asked of them for five seconds. */
const answersAfterOverload = (hostCount: number, clients: number): number => {
  const hosts = Array.from({ length: hostCount }, (_, i) => hostAt(i));
  const queues = new Map(hosts.map((address) => [address, [] as (() => void)[]]));
  const roster = hosts.map((address) => ({ address, key: '', standing: 'member' }) as const);
  const outcome = { tag: 'value', value: null } as const;
  let [nowMs, asked, owed, answered] = [0, 0, 0, 0];
  const answerTo = (m: KvMessage, number: number): KvMessage => {
    if (m.tag === 'open') return { tag: 'opened', session: { number, nonce: m.nonce }, time: nowMs };
    if (m.tag === 'request') return { tag: 'reply', session: m.session, seqno: m.seqno, time: nowMs, outcome };
    const nonce = m.tag === 'statusRequest' ? m.nonce : 0;
    const sizes = { keys: 0, sessions: 0, counters: noCounts() };
    return { tag: 'status', nonce, ranges: [], next: null, hosts: roster, moves: [], ...sizes };
  };
  const cores = Array.from({ length: clients }, (_, i) => {
    const retries = { retryMs: 100, retryMsMax: 1000, paced: true, random: () => i / clients };
    const core: KvCore = new KvCore(
      { hosts, ordered: false, window: 64, renewMs: Infinity, nonce: () => i, ...retries },
      {
        send: (targets, m) => {
          for (const target of targets) queues.get(target)?.push(() => core.onPacket(target, answerTo(m, i), nowMs));
          return true;
        },
        settled: (_, end) => {
          if (end.tag === 'outcome' && nowMs >= 85_000) answered++;
        },
      },
    );
    return core;
  });
  for (; nowMs < 90_000; nowMs += requestMs) {
    owed += hostCount * (nowMs < 5000 ? 3 : 0.5);
    for (; owed >= 1; owed--) cores[asked++ % clients]?.request(nowMs, get('k'), timeoutMs);
    for (const queue of queues.values()) queue.shift()?.();
    for (const core of cores) if (core.wakeAtMs <= nowMs) core.onTime(nowMs);
  }
  return answered;
};

describe('ironkv, after an overload by many clients', () => {
  it.each([
    [1, 200],
    [1, 600],
    [2, 400],
    [3, 600],
  ])('answers the requests again, with %i hosts and %i clients', (hosts, clients) => {
    expect(answersAfterOverload(hosts, clients)).toBeGreaterThan(hosts * 450);
  });
});

/** The answers in each second. `loadAt` is a multiple of the capacity. An outage begins after one second. */
const answersOf = (
  client: Client,
  { clients, seconds, waitMs = timeoutMs }: { clients: number; seconds: number; waitMs?: number },
  loadAt: (nowMs: number) => number,
  outage?: { readonly untilMs: number; readonly keepsMessages: boolean },
): readonly number[] => {
  const answers = new Array<number>(seconds).fill(0);
  const queue: ((nowMs: number) => void)[] = [];
  let nowMs = 0;
  const isOut = (): boolean => outage !== undefined && nowMs >= 1000 && nowMs < outage.untilMs;
  const enqueue = (serve: (nowMs: number) => void): boolean =>
    (isOut() && outage?.keepsMessages === false) || queue.push(serve) > 0;
  const all = Array.from({ length: clients }, (_, i) =>
    client(i, { retryMs: 100, retryMsMax: 1000, paced: true, random: () => i / clients }, enqueue, (error) => {
      if (error === undefined) (answers[Math.floor(nowMs / 1000)] as number)++;
    }),
  );
  for (let asked = 0, owed = 0; nowMs < seconds * 1000; nowMs += requestMs) {
    for (owed += loadAt(nowMs); owed >= 1; owed--) all[asked++ % clients]?.ask(nowMs, waitMs);
    if (!isOut()) for (const serve of queue.splice(0, nowMs === outage?.untilMs ? Infinity : 1)) serve(nowMs);
    for (const { core } of all) if (core.wakeAtMs <= nowMs) core.onTime(nowMs);
  }
  return answers;
};

describe.each(Object.entries({ ironkv, ironrsm }))('%s, with many clients', (_, client) => {
  it.each([
    { clients: 300, waitMs: 1000, seconds: 30 },
    { clients: 400, waitMs: 200, seconds: 50 },
    { clients: 400, waitMs: 5000, seconds: 60 },
  ])('answers again after an overload by $clients clients with a timeout of $waitMs ms', (size) => {
    const answers = answersOf(client, size, (nowMs) => (nowMs < 5000 ? 3 : 0.5));
    expect(Math.min(...answers.slice(-3))).toBeGreaterThan(90);
  });

  it.each([true, false])(
    'does not rest after an outage, whether or not its messages are answered: %s',
    (keepsMessages) => {
      const answers = answersOf(client, { clients: 10, seconds: 25 }, () => 0.25, { untilMs: 20_000, keepsMessages });
      expect(answers[19]).toBe(0);
      expect(Math.min(...answers.slice(21))).toBeGreaterThan(45);
    },
  );
});
