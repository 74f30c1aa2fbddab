/** When a Raft host stretches its election timeout, and when it must not. */
import { expect, it } from 'vitest';
import { defaultsIn } from '../../src/host/index.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { Timeouts } from '../../systems/raft/host/timeouts.js';
import { coreParameterTable } from '../../systems/raft/shared/core.js';

const peer = endPoint('10.0.0.2:7000');

const serverAs = (role: string, leader: EndPoint | null) => {
  const disk = { syncMs: 1 };
  const io = { syncMs: () => disk.syncMs };
  const server = {
    now: 0,
    role,
    leader,
    lead: null,
    heardMs: 0,
    busyUntilMs: 0,
    parameters: defaultsIn(coreParameterTable),
    io,
  };
  const timeouts = new Timeouts(server);
  /** How long a timer of 500 ms runs if it starts now. */
  const measure = (): number => {
    server.heardMs = server.now;
    while (server.now < timeouts.dueMs(500)) server.now = timeouts.dueMs(500);
    return server.now - server.heardMs;
  };
  const answerAfter = (...gapsMs: readonly number[]): void => {
    for (const gapMs of gapsMs) {
      server.now += gapMs;
      timeouts.onAnswer(peer);
    }
  };
  return { disk, server, timeouts, measure, answerAfter };
};

it('a follower times out as early as before once its disk has recovered', () => {
  const { disk, measure } = serverAs('follower', peer);
  const measured = [250, 700, 3].map((syncMs) => {
    disk.syncMs = syncMs;
    return measure();
  });
  expect(measured).toEqual([500, 1400, 500]);
});

it('a late vote gives a candidate more time, but delays no later failover', () => {
  const { server, timeouts, measure } = serverAs('candidate', null);
  server.now = 900;
  timeouts.onVote(0);
  expect(measure()).toBe(2700);
  Object.assign(server, { role: 'follower', leader: peer });
  expect(measure()).toBe(500);
});

it('a leader waits longer for a follower that answers in bursts, and forgets that later', () => {
  const { server, measure, answerAfter } = serverAs('leader', peer);
  answerAfter(0, 700, 0, 0, 700);
  expect(measure()).toBe(2100);
  server.now += 16 * 700;
  expect(measure()).toBe(500);
});

it('outages of a follower do not make a leader wait longer', () => {
  const { measure, answerAfter } = serverAs('leader', peer);
  answerAfter(0, 100, 900, ...Array.from({ length: 20 }, () => 100), 900);
  expect(measure()).toBe(500);
  answerAfter(60_000, 60_000);
  expect(measure()).toBe(500);
});
