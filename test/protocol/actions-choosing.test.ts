/** Actions that leave something open, and such as take every packet. */
import { describe, expect, it } from 'vitest';
import { actionsOf, anyKind, anytime, protocolOf } from '../../src/protocol/actions.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import { O } from '../../src/spec/prelude.js';

type Call = { readonly tag: 'put'; readonly n: number } | { readonly tag: 'noise' };

const me = endPoint('10.0.0.1:1');
const { onAt, choosing } = actionsOf<readonly number[], Call>();

/** A bag of numbers, of which a host takes out what it likes: the largest first, where it is not told otherwise. */
const bag = protocolOf('bag', (_: null, __: EndPoint): readonly number[] => [], {
  hear: onAt(anyKind, (s, { message }) => ({ state: message.tag === 'put' ? [...s, message.n] : s, sends: [] })),
  take: choosing((s: readonly number[]) => [...s].sort((a, b) => b - a)).at(anytime, (s, _, n) =>
    s.includes(n) ? { state: s.filter((m) => m !== n), sends: [] } : undefined,
  ),
});

const packet = (message: Call): Packet<Call> => ({ source: me, target: me, message });

describe('an action forevery kind of message', () => {
  it('also consumes messages that change nothing, so that none is left to be ignored', () => {
    for (const message of [{ tag: 'put', n: 1 }, { tag: 'noise' }] as const) {
      expect(bag.namesFor(packet(message))).toEqual(['hear', 'ignore']);
      expect(O.isSome(bag.step([], { tag: 'hear', packet: packet(message), timeMs: 0 }))).toBe(true);
      expect(O.isSome(bag.step([], { tag: 'ignore', packet: packet(message), timeMs: 0 }))).toBe(false);
    }
    expect(bag.namesFor(undefined)).toEqual(['take']);
  });
});

describe('a nondeterministic action', () => {
  it('is offered with its candidate choices, best first', () => {
    expect(bag.stepsFor('take', [2, 5, 3], undefined, 7)).toEqual(
      [5, 3, 2].map((witness) => ({ tag: 'take', timeMs: 7, witness })),
    );
    expect(bag.stepsFor('take', [], undefined, 7)).toEqual([]);
  });

  it('may be taken with any other allowed choice', () => {
    expect(bag.step([2, 5], { tag: 'take', timeMs: 0, witness: 2 })).toEqual(O.some({ state: [5], sends: [] }));
    expect(bag.step([2, 5], { tag: 'take', timeMs: 0, witness: 3 })).toEqual(O.none);
  });

  it('is not a step unless the host records its choice', () => {
    expect(bag.stepOf('take', undefined, 0, undefined)).toBeUndefined();
    expect(bag.stepOf('take', undefined, 0, 0)).toEqual({ tag: 'take', timeMs: 0, witness: 0 });
  });
});
