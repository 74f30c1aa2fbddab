/** Schemas that are joined, and actions and checks that are widened to the result. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { arbitraryOf } from '../../src/checks/simulator/arbitrary.js';
import { widen } from '../../src/define/transformers/index.js';
import { joinSchemas, tagsOf } from '../../src/network/codec/join.js';
import { codecOf } from '../../src/network/codec/message-codec.js';
import { eqOf, guardOf, schema, type TypeOf } from '../../src/network/codec/schema.js';
import { actionsOf, anyKind, protocolOf } from '../../src/protocol/actions.js';
import { everyPacket } from '../../src/refinement/cluster/cluster.js';
import { ClusterJudge } from '../../src/refinement/cluster/cluster-judge.js';
import { holds, violated } from '../../src/spec/check.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';

const pings = schema((S) =>
  S.sum('tag')({
    ping: S.struct({ tag: S.literal('ping'), nonce: S.nat }),
    nested: S.struct({ tag: S.literal('nested'), inner: S.sum('tag')({ vote: S.struct({ tag: S.literal('vote') }) }) }),
  }),
);
const votes = schema((S) => S.sum('tag')({ vote: S.struct({ tag: S.literal('vote'), term: S.nat }) }));
const both = joinSchemas(pings, votes);
type Ping = TypeOf<typeof pings>;
type Both = TypeOf<typeof both>;

describe('joined schemas', () => {
  it('carry the messages of each', async () => {
    expect(tagsOf(both)).toEqual(['ping', 'nested', 'vote']);
    const { encode, decode } = codecOf(both);
    await fc.assert(
      fc.property(arbitraryOf(both), (message) => {
        expect(guardOf(both).is(message) && eqOf(both).equals(message, message)).toBe(true);
        expect(decode(encode(message))).toEqual(E.right(message));
      }),
    );
  });

  it('keep the wire form of the first', async () => {
    const [alone, joined] = [codecOf(pings), codecOf(both)];
    await fc.assert(
      fc.property(arbitraryOf(pings), (ping) => void expect(joined.encode(ping)).toEqual(alone.encode(ping))),
    );
  });

  it('can be joined again', () => {
    const more = schema((S) => S.sum('tag')({ more: S.struct({ tag: S.literal('more') }) }));
    expect(tagsOf(joinSchemas(both, more))).toEqual(['ping', 'nested', 'vote', 'more']);
  });

  it('must be sums with different tags', () => {
    expect(() => joinSchemas(both, votes)).toThrow('two joined schemas have a message "vote"');
    const number = schema((S) => S.nat);
    expect(() => joinSchemas(pings, number)).toThrow('schema 2 of 2 is not a sum of messages');
  });
});

describe('code written for a subset of the messages', () => {
  const me = endPoint('10.0.0.1:7000');
  const packetOf = (message: Both) => ({ source: endPoint('10.0.0.2:7000'), target: me, message });
  const wider = widen(pings, both);
  const protocol = protocolOf('both', () => 0, {
    ...wider.actions({ any: actionsOf<number, Ping>().on(anyKind, (count) => ({ state: count + 1, sends: [] })) }),
    vote: actionsOf<number, Both>().on('vote', (count) => ({ state: count, sends: [] })),
  });

  it('consumes only those', () => {
    expect(protocol.namesFor(packetOf({ tag: 'ping', nonce: 1 }))).toEqual(['any', 'ignore']);
    expect(protocol.namesFor(packetOf({ tag: 'vote', term: 1 }))).toEqual(['vote', 'ignore']);
  });

  it('checks only those', () => {
    const model = wider.cluster<number, null, null, never>({
      history: () => null,
      remember: () => undefined,
      invariants: [everyPacket('no zero', 'test', 'ping', ({ message }) => (message.nonce === 0 ? {} : undefined))],
      refinement: {
        service: {
          name: 'pings',
          init: null,
          next: () => O.none,
          justifies: (_, { message }) => (message.tag === 'ping' ? holds : violated('REPLY_UNJUSTIFIED', 'only pings')),
          asked: () => holds,
        },
        steps: () => [],
        abstract: () => null,
      },
    });
    const judge = new ClusterJudge(model as never, protocol as never, null, [me], codecOf(both).encode as never);
    expect(judge.environmentSends(packetOf({ tag: 'vote', term: 0 }))).toEqual(holds);
    expect(judge.environmentSends(packetOf({ tag: 'ping', nonce: 0 }))).toMatchObject({ left: { rule: 'no zero' } });
  });

  it('needs them all in the wider schema', () => {
    expect(() => widen(pings, votes as never)).toThrow('the wider schema has no message "ping"');
  });
});
