/** A client repeats a request as soon as a later one has been answered. */
import { expect, it } from 'vitest';
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import { Random } from '../../src/platform/random.js';
import { ClientCore } from '../../src/replication/client/core.js';
import { defaultRetries } from '../../src/replication/client/port.js';
import type { ServiceMessage } from '../../src/replication/shared/messages.js';
import { ended, first, openClient, opened, reply, second, value } from './lone-client.js';

const clientWith = (requests: number, repeatsOvertaken = true) => {
  const { core, sent, outcomes } = openClient(requests, { repeatsOvertaken, window: 8 });
  const repeatsAfter = (seqno: number, replica = second, session = 9): readonly string[] => {
    sent.length = 0;
    core.onPacket(replica, reply(seqno, session), 30);
    return sent.flatMap(({ targets, messages }) =>
      messages.flatMap((message) => (message.tag === 'request' ? [`${message.seqno} to ${targets}`] : [])),
    );
  };
  return { core, sent, outcomes, repeatsAfter };
};

it('repeats nothing while replies arrive in order', () => {
  const { repeatsAfter } = clientWith(3);
  expect([1, 2, 3].flatMap((seqno) => repeatsAfter(seqno))).toEqual([]);
});

it('repeats each overtaken request once, and only to the leader', () => {
  const { repeatsAfter, outcomes } = clientWith(6);
  expect(repeatsAfter(3)).toEqual([`1 to ${second}`, `2 to ${second}`]);
  expect(repeatsAfter(4)).toEqual([]);
  expect(repeatsAfter(2)).toEqual([]);
  expect(repeatsAfter(6)).toEqual([`5 to ${second}`]);
  // The original and the copy may both be answered.
  expect([1, 1, 5].flatMap((seqno) => repeatsAfter(seqno))).toEqual([]);
  expect(outcomes.map(([, { tag }]) => tag)).toEqual(Array(6).fill('reply'));
});

it('retries only after a whole wait for the copy', () => {
  const { core, sent, repeatsAfter } = clientWith(2);
  repeatsAfter(2);
  const retriesAt = (nowMs: number): number => {
    sent.length = 0;
    core.onTime(nowMs);
    return sent.flatMap(({ messages }) => messages).filter(({ tag }) => tag === 'request').length;
  };
  expect([129, 130].map(retriesAt)).toEqual([0, 1]);
});

it('waits for the retry without the option', () => expect(clientWith(2, false).repeatsAfter(2)).toEqual([]));

it("concludes nothing from another replica's reply", () => expect(clientWith(2).repeatsAfter(2, first)).toEqual([]));

it('leaves a large request to the transport', () => {
  const { core, repeatsAfter } = clientWith(1);
  core.request(0, new Uint8Array(100_000), 5000);
  core.request(0, value, 5000);
  expect(repeatsAfter(3)).toEqual([`1 to ${second}`]);
});

it('starts over in a new session', () => {
  const { core, repeatsAfter } = clientWith(3);
  repeatsAfter(3);
  core.onPacket(second, ended(0), 30);
  core.onPacket(second, opened(41, 10), 30);
  expect(repeatsAfter(2, second, 10)).toEqual([`1 to ${second}`]);
});

/** The sorted latencies and the copies of 100 requests a second, to a leader 15 ms away that needs 30 ms for each. */
const overLossyLink = (repeatsOvertaken: boolean, loss: number) => {
  const [time, random] = [new VirtualTime(), new Random(1)];
  const [askedAtMs, executedAtMs] = [new Map<number, number>(), new Map<number, number>()];
  const latenciesMs: number[] = [];
  let copies = 0;
  const carry = (arrive: () => void): void => void (random.chance(loss) || time.after(15, arrive));
  const answer = (message: ServiceMessage): void => carry(() => core.onPacket(second, message, time.nowMs));
  const serve = (message: ServiceMessage): void => {
    if (message.tag === 'open') answer(opened(message.token));
    if (message.tag !== 'request') return;
    if (executedAtMs.has(message.seqno)) copies++;
    const atMs = executedAtMs.getOrInsert(message.seqno, time.nowMs + 30);
    time.after(Math.max(0, atMs - time.nowMs), () => answer(reply(message.seqno, 9, message.value)));
  };
  const options = { replicas: [second], ordered: false, window: 1024, token: () => 40, random: () => random.next() };
  const core: ClientCore = new ClientCore(
    { ...defaultRetries, ...options, repeatsOvertaken },
    {
      send: (_, message) => {
        carry(() => serve(message));
        return true;
      },
      settled: (id) => latenciesMs.push(time.nowMs - (askedAtMs.get(id) ?? NaN)),
    },
  );
  const ask = (): void => {
    askedAtMs.set(core.request(time.nowMs, value, 5000), time.nowMs);
    if (core.wakeAtMs <= time.nowMs) core.onTime(time.nowMs);
    time.after(random.between(0, 20), ask);
  };
  ask();
  while (latenciesMs.length < 3100) time.runNext();
  return { p99Ms: latenciesMs.slice(100).sort((a, b) => a - b)[2970] ?? NaN, copies };
};

it('shortens the tail on a link that loses 1 %, and sends no copies on one that loses nothing', () => {
  expect(overLossyLink(false, 0.01).p99Ms).toBeGreaterThan(170);
  expect(overLossyLink(true, 0.01).p99Ms).toBeLessThan(140);
  expect(overLossyLink(true, 0).copies).toBe(0);
});
