import { describe, expect, test } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { codecOf } from '../../src/network/codec/message-codec.js';
import { schema } from '../../src/network/codec/schema.js';
import { clusterIdOf, frameHeadOf, outsider, type Speaker, writeBundle } from '../../src/network/frame.js';
import { IncarnationFilter } from '../../src/network/incarnation-filter.js';
import { openTransport } from '../../src/network/transport.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

const [a, b, client] = ['127.0.0.1:1', '127.0.0.1:2', '127.0.0.1:9'].map(endPoint) as [never, never, never];
const standing = { configuration: 1, birth: 2 ** 52 + 1, lives: new Map([a, b].map((member, i) => [member, 70 + i])) };

const spokenAs = (speaker: Speaker): Uint8Array =>
  writeBundle([Uint8Array.of(1)], 0, 1, 5, frameHeadOf(clusterIdOf('c'), speaker));

describe('a member whose cluster has agreed on protocol version 2', () => {
  const at = (configuration: number, life: number): Uint8Array =>
    spokenAs({ configuration, birth: standing.birth, life });

  test.each([false, true])(
    'accepts nodes only under that version, and reports older ones (hearsAllLives: %s)',
    (hearsAllLives) => {
      const member = new IncarnationFilter('c');
      const older: unknown[] = [];
      member.onOlderVersion = (...found) => older.push(found);
      member.enter({ ...standing, hearsAllLives });
      member.raiseVersion(2);
      expect(member.objectionTo(b, at(2, 71))).toBeUndefined();
      expect(member.objectionTo(b, at(3, 71))).toBe('droppedConfiguration');
      expect(member.objectionTo(b, at(1, 71))).toBe('droppedConfiguration');
      // A node that wants to join is not in the member list yet.
      expect(member.objectionTo(client, at(1, 99))).toBe('droppedConfiguration');
      expect(older).toEqual([
        [b, 1],
        [client, 1],
      ]);
    },
  );

  test('still accepts clients that connected before', () => {
    const member = new IncarnationFilter('c');
    member.enter(standing);
    member.raiseVersion(2);
    expect([1, 2].map((version) => member.objectionTo(client, at(version, 0)))).toEqual([undefined, undefined]);
    expect(member.objectionTo(b, at(1, 0))).toBe('droppedConfiguration');
  });
});

describe('a member', () => {
  const member = new IncarnationFilter('c');
  const ofB: Speaker = { configuration: 1, birth: 2 ** 52 + 1, life: 71 };

  test("receives none of its system's messages before it joins", () => {
    expect(new IncarnationFilter('c').objectionTo(b, spokenAs(ofB))).toBe('droppedBirth');
    expect(new IncarnationFilter('c').objectionTo(client, spokenAs(outsider))).toBe('droppedBirth');
  });

  test("accepts members with this cluster's incarnation IDs, and non-members", () => {
    member.enter(standing);
    expect(member.objectionTo(b, spokenAs(ofB))).toBeUndefined();
    expect(member.objectionTo(client, spokenAs(outsider))).toBeUndefined();
  });

  test.each([
    ['with another incarnation ID', { ...ofB, life: 70 }, 'droppedLife'],
    ['with another cluster ID', { ...ofB, birth: 2 ** 52 }, 'droppedBirth'],
    ['in another configuration', { ...ofB, configuration: 2 }, 'droppedConfiguration'],
    ['without a member identity', outsider, 'droppedBirth'],
  ])('drops messages that a member sends %s', (_, speaker, drop) => {
    member.enter(standing);
    expect(member.objectionTo(b, spokenAs(speaker))).toBe(drop);
  });

  test('that is stopping refuses clients, but not members', () => {
    const stopping = new IncarnationFilter('c');
    stopping.enter(standing);
    expect([stopping.turnsAway(spokenAs(outsider)), stopping.turnsAway(spokenAs(ofB))]).toEqual([false, false]);
    stopping.isStopping = true;
    expect([stopping.turnsAway(spokenAs(outsider)), stopping.turnsAway(spokenAs(ofB))]).toEqual([true, false]);
  });

  test('drops messages from a non-member that claims to be a member', () => {
    member.enter(standing);
    expect(member.objectionTo(client, spokenAs(ofB))).toBe('droppedLife');
  });
});

describe('the transport of a member', () => {
  const codec = codecOf(schema((S) => S.struct({ n: S.nat })));
  const opened = async () => {
    const transport = await openTransport({
      ...{
        bind: endPoint('127.0.0.1:1'),
        dgram: new SimulatedNetwork(() => undefined).dgram,
        clusterName: 'c',
        codec,
        member: true,
      },
      ...{ datagramBytesMax: 1200, inboxMessagesMax: 100, messageIdBase: 0, nowMs: () => 0 },
    });
    if (E.isLeft(transport)) throw new Error(transport.left);
    return transport.right;
  };
  const frameOf = (speaker: Speaker, n: number): Uint8Array => {
    const message = codec.encode({ n });
    return writeBundle([message], 0, 1, 4 + message.length, frameHeadOf(clusterIdOf('c'), speaker));
  };

  test('buffers up to 64 early datagrams until it knows which senders to accept', async () => {
    const transport = await opened();
    const lives = new Map([
      [transport.me, 70],
      [b, 71],
    ]);
    const from = { address: '127.0.0.1', port: 2 };
    for (let n = 0; n < 70; n++)
      transport.receive(frameOf({ configuration: 1, birth: 7, life: n === 1 ? 72 : 71 }, n), from);
    expect(transport.pending).toBe(0);
    expect(transport.counters.droppedBirth).toBe(6);
    transport.enter({ configuration: 1, birth: 7, lives });
    expect(transport.inbox.shift()?.packet).toEqual({ source: b, target: transport.me, message: { n: 0 } });
    expect(transport.inbox.shift()?.packet.message).toEqual({ n: 2 });
    expect(transport.pending).toBe(61);
    expect(transport.counters.droppedLife).toBe(1);
    await transport.close();
  });
});
