/** How a client and three nodes choose paths, on a network in memory. */
import { expect, it } from 'vitest';
import { ClientTunnel } from '../../src/network/relay/client-tunnel.js';
import { NodeTunnel } from '../../src/network/relay/node-tunnel.js';
import { encodeRelayMessage } from '../../src/network/relay/relay-messages.js';
import type { TunnelParts } from '../../src/network/relay/tunnel.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';

const at = (port: number): EndPoint => endPoint(`127.0.0.1:${port}`);
const [a, b, c, me, other] = [at(1), at(2), at(3), at(8), at(9)];
const bytesMax = 1164;

const network = () => {
  let nowMs = 0;
  const cuts = new Set<string>();
  const inFlight: (readonly [EndPoint, EndPoint, Uint8Array])[] = [];
  const delivered: (readonly [EndPoint, EndPoint, string])[] = [];
  const partsOf = (own: EndPoint): TunnelParts => ({
    me: own,
    nowMs: () => nowMs,
    bytesMax: () => bytesMax,
    sendAside: (target, message) => cuts.has(own + target) || inFlight.push([own, target, message]),
    deliver: (source, datagram) => delivered.push([source, own, Buffer.from(datagram).toString()]),
  });
  const client = new ClientTunnel(partsOf(me));
  const nodes = new Map([a, b, c].map((node) => [node, new NodeTunnel(partsOf(node), () => [a, b, c])]));
  for (const node of [b, c]) {
    client.onSend(node);
    client.onHeard(node);
  }
  /** The newest message arrives first. */
  const settle = (): void => {
    for (let next = inFlight.pop(); next !== undefined; next = inFlight.pop()) {
      const [source, target, message] = next;
      expect(message.length).toBeLessThanOrEqual(bytesMax);
      if (target === me) client.onHeard(source);
      (nodes.get(target) ?? client).receive(source, message);
    }
  };
  const retry = (times: number): void => {
    for (let i = 0; i < times; i++) {
      nowMs += 300;
      client.onSend(a);
      settle();
    }
  };
  return { client, leader: nodes.get(a) as NodeTunnel, cuts, inFlight, delivered, settle, retry };
};

it.each([
  ['to', me + a],
  ['from', a + me],
])('a client uses a relay only while the path %s a node is down', (_, cut) => {
  const { client, leader, cuts, delivered, settle, retry } = network();
  retry(5);
  expect(client.isInUse).toBe(false);
  cuts.add(cut);
  retry(2);
  for (const length of [1, 1069, 1200]) {
    const text = 'y'.padEnd(length, 'x');
    client.divert(a, Buffer.from(text));
    settle();
    leader.divert(me, Buffer.from(text));
    settle();
    expect(delivered.splice(0)).toEqual([
      [me, a, text],
      [a, me, text],
    ]);
  }
  cuts.clear();
  retry(1);
  expect(client.divert(a, Buffer.of(1))).toBe(false);
  retry(40);
  expect(leader.divert(me, Buffer.of(1))).toBe(false);
});

it('a client changes to another relay when its relay fails', () => {
  const { client, cuts, delivered, settle, retry } = network();
  for (const broken of [b, c]) {
    cuts.clear();
    cuts.add(me + a).add(broken + a);
    retry(4);
    client.divert(a, Buffer.from('x'));
    settle();
    expect(delivered.splice(0)).toEqual([[me, a, 'x']]);
  }
});

it.each([
  ['relay between clients', me, 'to', other],
  ['relay between nodes', b, 'to', c],
  ['let a client send on behalf of a client', me, 'from', other],
  ['let a client send on behalf of a node', me, 'from', b],
  ['let a node send on behalf of a node', b, 'from', c],
] as const)('a node does not %s', (_, source, tag, peer) => {
  const { leader, inFlight, delivered } = network();
  expect(
    leader.receive(source, encodeRelayMessage({ tag, peer, payload: { tag: 'whole', bytes: Buffer.of(1) } })),
  ).toBe(true);
  expect([inFlight, delivered]).toEqual([[], []]);
});
