/** Hostile datagrams in the names of members that speak to each other: none is taken in, and none of theirs is lost. */
import { expect, test } from 'vitest';
import type { SimulatedDatagram } from '../../../src/checks/simulator/machine/simulated-network.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { sized } from '../../campaign-size.js';
import { blobCodec, calm, LossyNetwork } from '../lossy-network.js';
import { keysOf } from './keys.js';

const datagramsCount = sized(50_000, 1_000_000);
const seed = 17;

/** Marsaglia's xorshift: fast, and the same in every run. */
const randomFrom = (start: number) => {
  let state = start;
  return (below: number): number => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
};

test(`${datagramsCount} random, mutated, replayed and reflected datagrams (seed ${seed}) change nothing`, async () => {
  const network = new LossyNetwork(seed, calm);
  const random = randomFrom(seed);
  const members = ['10.0.0.1:1', '10.0.0.2:1'].map(endPoint);
  const stranger = endPoint('10.0.0.9:9');
  const transports = await Promise.all(members.map((me) => network.open(me, { keys: keysOf(members, me) })));
  const [a, b] = transports as [(typeof transports)[0], (typeof transports)[0]];
  /** What members sent last, which an impostor has heard. */
  const seen: SimulatedDatagram[] = [];
  let toStranger = 0;
  network.onDatagram = (datagram) => {
    if (datagram.target === stranger) toStranger += datagram.bytes.length;
    seen[seen.length < 200 ? seen.length : random(200)] = datagram;
    return true;
  };
  const hostile = (): SimulatedDatagram => {
    const { source, target, bytes } = seen[random(seen.length)] as SimulatedDatagram;
    const kind = random(8);
    if (kind === 0) return { source, target, bytes };
    if (kind === 1) return { source: target, target: source, bytes };
    const forged =
      kind === 2 ? Buffer.from(Array.from({ length: random(150) }, () => random(256))) : Buffer.from(bytes);
    for (let flips = random(4); flips >= 0; flips--) forged[random(forged.length)] = random(256);
    return { source: kind < 5 ? stranger : source, target, bytes: forged };
  };
  let fromUnauthorized = 0;
  let said = 0;
  const heard: string[] = [];
  const say = (): void => {
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      from.send(to.me, blobCodec.encode({ tag: 'blob', bytes: Buffer.from(`${said++}`) }));
      from.flush();
    }
  };
  const listen = (): void => {
    for (const { inbox } of transports) {
      for (let datum = inbox.shift(); datum !== undefined; datum = inbox.shift()) {
        heard.push(Buffer.from(datum.packet.message.bytes).toString());
      }
    }
  };
  say();
  network.run(100);
  for (let i = 0; i < datagramsCount; i++) {
    const datagram = hostile();
    if (members.includes(datagram.target)) network.inject(datagram);
    if (datagram.source === stranger) fromUnauthorized += datagram.bytes.length;
    // Long enough for new keys under the flood.
    if (i % 4 === 0) network.run(1);
    if (i % 500 === 0) say();
    listen();
  }
  network.run(1_000);
  listen();
  expect(heard.map(Number).sort((x, y) => x - y)).toEqual([...Array(said).keys()]);
  expect(toStranger).toBeGreaterThan(0);
  expect(toStranger).toBeLessThan(fromUnauthorized);
  // Not vacuous: every fate was met.
  for (const name of [
    'droppedForged',
    'droppedReplayed',
    'droppedUnsealed',
    'droppedBusy',
    'handshakesReceived',
  ] as const) {
    expect([name, a.counters[name] > 0]).toEqual([name, true]);
  }
});
