/** A client sends a large request again only if a probe shows that it was lost. */

import { expect, it } from 'vitest';
import { ClientCore } from '../../src/replication/client/core.js';
import { joined } from '../../src/replication/shared/messages.js';
import { endPoint } from '../../src/spec/endpoint.js';

const [a, b, c] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1'), endPoint('10.0.0.3:1')];
const all = [a, b, c].join();

/** A client that has sent a request to the leader a. Its tokens count from 1. */
const waiting = (bytes: number, transferMs: (nowMs: number) => number | undefined = () => undefined) => {
  const sent: string[] = [];
  let [nowMs, token] = [0, 0];
  const core = new ClientCore(
    {
      replicas: [a, b, c],
      ordered: false,
      window: 8,
      retryMs: 100,
      retryMsMax: 100,
      random: () => 0.5,
      token: () => ++token,
    },
    {
      send: (targets, { tag }) => sent.push(`${tag} ${targets}`) > 0,
      settled: () => undefined,
      transferMs: () => transferMs(nowMs),
    },
  );
  core.request(0, new Uint8Array(bytes), 60_000);
  core.onPacket(a, { tag: 'opened', token: 1, session: 0, time: 0 }, 0);
  sent.length = 0;
  const sentUntil = (untilMs: number): string[] => {
    while (nowMs < untilMs) core.onTime(++nowMs);
    return sent.splice(0);
  };
  return { core, sentUntil };
};

it('probes every replica, and repeats the payload to the leader that answers', () => {
  const { core, sentUntil } = waiting(100_000);
  expect(sentUntil(250)).toEqual([`open ${all}`, `open ${all}`]);
  core.onPacket(a, { tag: 'opened', token: 2, session: 1, time: 0 }, 250);
  expect(sentUntil(400)).toEqual([`request ${a}`, `open ${all}`]);
  // A late answer to the first probe says nothing about the second copy.
  core.onPacket(a, { tag: 'opened', token: 2, session: 1, time: 0 }, 400);
  expect(sentUntil(500)).toEqual([`open ${all}`]);
  core.onPacket(a, { tag: 'opened', token: 3, session: 2, time: 0 }, 500);
  expect(sentUntil(530)).toEqual([`close ${all}`, `request ${a}`]);
});

it('sends the payload to a new leader that answers the probe', () => {
  const { core, sentUntil } = waiting(100_000);
  sentUntil(150);
  core.onPacket(b, { tag: 'opened', token: 2, session: 1, time: 0 }, 150);
  expect(sentUntil(260)).toEqual([`statusRequest ${b}`, `request ${b}`]);
});

it('repeats an unanswered probe to the leader after the reply, because followers may hold it', () => {
  const { core, sentUntil } = waiting(100_000);
  sentUntil(150);
  core.onPacket(a, { tag: 'reply', session: 0, seqno: 1, time: 0, value: joined([Uint8Array.of(1)]) }, 150);
  expect(sentUntil(1000)).toEqual([`open ${a}`]);
});

it.each([
  ['ends', (nowMs: number) => (nowMs < 3000 ? nowMs : undefined), 3100],
  ['never ends', (nowMs: number) => nowMs, 30_200],
  ['is always a new one', () => 5, 1200],
])('holds a retry back for a bounded time if the transfer on its socket %s', (_, transferMs, retryMs) => {
  const { sentUntil } = waiting(10, transferMs);
  expect([sentUntil(retryMs - 20), sentUntil(retryMs)]).toEqual([[], [`request ${all}`]]);
});
