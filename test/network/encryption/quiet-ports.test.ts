/** Ports of their own for peers, and who is muted, while strangers flood the common one. */
import { expect, test } from 'vitest';
import { VirtualTime } from '../../../src/checks/simulator/machine/virtual-time.js';
import { newCounters } from '../../../src/network/counters.js';
import { Sealing } from '../../../src/network/encryption/sealing.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { keysOf } from './keys.js';

const [a, b] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1')] as const;
const stranger = endPoint('10.0.0.9:9');
const administrator = endPoint('10.0.0.8:8');
const quiet = endPoint('10.0.0.2:5000');

/** Two members, or a client and one, on a network that takes a millisecond. `went`: where what a said to b arrived. */
const opened = (members: readonly EndPoint[] = [a, b]) => {
  let muted: readonly string[] = [];
  const time = new VirtualTime();
  const handlers = new Map<EndPoint, (source: EndPoint, datagram: Uint8Array) => void>();
  const went: string[] = [];
  const emitFrom = (source: EndPoint) => (datagram: Buffer, port: number, address: string) =>
    time.after(1, () => handlers.get(endPoint(`${address}:${port}`))?.(source, datagram));
  const parts = {
    clusterName: 'test',
    time: { nowMs: () => time.nowMs, after: (ms: number, callback: () => void) => time.after(ms, callback) },
  };
  const atA = new Sealing({ ...parts, ...keysOf(members, a), counters: newCounters(), emit: emitFrom(a) });
  const atB = new Sealing({
    ...{ ...parts, ...keysOf(members, b), counters: newCounters(), emit: emitFrom(b) },
    administrators: new Set([administrator]),
    shield: {
      rest: () => undefined,
      mute: (senders) => {
        muted = senders.map(({ address, port }) => `${address}:${port}`);
      },
    },
    openQuietPort: (address, port) => {
      const peer = endPoint(`${address}:${port}`);
      handlers.set(quiet, (source, datagram) => source === peer && hear(quiet)(source, datagram));
      const openedAtMs = time.nowMs;
      return {
        send: (datagram) => {
          if (time.nowMs === openedAtMs) return false;
          time.after(1, () => handlers.get(peer)?.(quiet, datagram));
          return true;
        },
        close: () => handlers.delete(quiet),
      };
    },
  });
  const hear = (at: EndPoint) => (source: EndPoint, datagram: Uint8Array) => {
    const frame = atB.open(source, datagram);
    if (frame !== undefined) went.push(`${Buffer.from(frame)} at ${at}`);
  };
  handlers.set(a, (source, datagram) => atA.open(source, datagram));
  handlers.set(b, (source, datagram) => muted.includes(source) || hear(b)(source, datagram));
  const pass = (ms: number): void => {
    const untilMs = time.nowMs + ms;
    time.at(untilMs, () => undefined);
    while (time.nextMs <= untilMs) time.runNext();
  };
  const flood = (source = stranger): void => {
    for (let i = 0; i < 200; i++) handlers.get(b)?.(source, Buffer.alloc(40, i));
  };
  const say = (text: string): void => {
    atA.send(b, Buffer.from(text));
    pass(5);
  };
  /** For how many of so many milliseconds `source` was muted while it flooded. */
  const mutedMsOf = (source: EndPoint, ms: number): number => {
    let mutedMs = 0;
    for (let passed = 0; passed < ms; passed += 10) {
      flood(source);
      pass(10);
      if (muted.includes(source)) mutedMs += 10;
    }
    return mutedMs;
  };
  return { atA, mutedMsOf, muted: () => muted, went, pass, flood, say, isQuietOpen: () => handlers.has(quiet) };
};

test('a peer can use a quiet port during a flood, and for a while after it', () => {
  const { say, went, pass, flood } = opened();
  say('one');
  pass(2_000);
  say('two');
  expect(went).toEqual([`one at ${b}`, `two at ${b}`]);
  flood();
  say('three');
  for (const text of ['four', 'five']) {
    pass(900);
    say(text);
  }
  expect(went.slice(2)).toEqual([`three at ${b}`, `four at ${b}`, `five at ${quiet}`]);
  pass(20_000);
  say('six');
  expect(went.at(-1)).toBe(`six at ${b}`);
});

test('in a long flood, a port stays open while its peer sends, and closes when the peer is silent', () => {
  const { say, went, pass, flood, isQuietOpen } = opened();
  for (let second = 0; second < 30; second++) {
    flood();
    if (second < 20) say('here');
    pass(1_000);
  }
  expect(went).toEqual(Array.from({ length: 20 }, (_, i) => `here at ${i < 2 ? b : quiet}`));
  expect(isQuietOpen()).toBe(false);
});

test('a flooding sender is muted most of the time, but not for a burst and not afterwards', () => {
  const { mutedMsOf, muted, pass } = opened();
  expect(mutedMsOf(stranger, 500)).toBe(0);
  expect(mutedMsOf(stranger, 10_000)).toBeGreaterThan(8_500);
  pass(7_000);
  expect(muted()).toEqual([]);
  expect(mutedMsOf(stranger, 500)).toBe(0);
});

test('a flooding sender stays muted even if it pauses just when the node listens', () => {
  const { mutedMsOf, muted, pass } = opened();
  mutedMsOf(stranger, 7_000);
  while (muted().length === 0) mutedMsOf(stranger, 10);
  for (let ms = 0; ms < 1_500 && muted().length > 0; ms++) pass(1);
  expect(muted()).toEqual([]);
  pass(100);
  expect(muted()).toEqual([stranger]);
});

test('a flood that spoofs a member, an administrator, or a client with old keys does not mute that peer', () => {
  for (const named of [a, administrator]) expect(opened().mutedMsOf(named, 10_000)).toBe(0);
  const { say, pass, mutedMsOf } = opened([b]);
  say('one');
  pass(400_000);
  expect(mutedMsOf(a, 10_000)).toBe(0);
});

test('an idle client gets through although a flood that spoofs it is muted, and is not muted while it sends', () => {
  const { mutedMsOf, muted, pass, say, went } = opened([b]);
  say('one');
  for (let i = 0; i < 1_000 && muted().length === 0; i++) mutedMsOf(a, 10);
  pass(2);
  expect(muted()).toEqual([a]);
  say('two');
  expect(went.at(-1)).toBe(`two at ${quiet}`);
  mutedMsOf(a, 1_600);
  say('three');
  expect(mutedMsOf(a, 1_500)).toBe(0);
});

test('a client needs its quiet port only until the flood is muted; a member keeps its own', () => {
  const whereDuring = (members: readonly EndPoint[], source: EndPoint) => {
    const { mutedMsOf, say, went } = opened(members);
    for (let i = 0; i < 40; i++) {
      mutedMsOf(source, 500);
      say('here');
    }
    return [went[3], went.at(-1)];
  };
  expect(whereDuring([b], stranger)).toEqual([`here at ${quiet}`, `here at ${b}`]);
  expect(whereDuring([b], administrator)).toEqual([`here at ${quiet}`, `here at ${quiet}`]);
  expect(whereDuring([a, b], stranger)).toEqual([`here at ${quiet}`, `here at ${quiet}`]);
});

test("only an authenticated, empty datagram from another port announces a peer's quiet port", () => {
  const { atA, say, went } = opened();
  say('one');
  for (const length of [32, 60]) atA.open(quiet, Buffer.alloc(length, 0x14));
  say('two');
  expect(went).toEqual([`one at ${b}`, `two at ${b}`]);
});
