/** Models that cannot be explored as they are. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { collisionProbability, Fingerprint } from '../../../src/checks/explorer/fingerprint.js';
import { always, type Exploration, explore, type StateModel, sometimes } from '../../../src/checks/explorer/index.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';

interface Counter {
  readonly n: number;
}

const counter = (parts: object = {}): StateModel<Counter, 'up'> => ({
  name: 'counter',
  init: () => [{ n: 0 }],
  actions: () => ['up'],
  next: ({ n }) => (n < 200 ? { n: n + 1 } : undefined),
  properties: [],
  ...parts,
});

const sentence = /^[^\n]+$/;

const expectFault = (result: Exploration, kind: string, words: RegExp): void => {
  expect(result).toMatchObject({ complete: false, stopped: 'fault', found: [] });
  expect(result.fault).toMatchObject({ kind, sentence: expect.stringMatching(sentence) });
  expect(result.fault?.sentence).toMatch(words);
};

describe('a faulty model', () => {
  it('is reported with a trace if a property throws', async () => {
    const bad = always<Counter>('small', ({ n }) => {
      if (n === 3) throw new Error('no\nthree');
      return true;
    });
    const result = await explore(counter({ properties: [bad] }));
    expectFault(result, 'threw', /^the property "small" threw Error: no \(\S+\.test\.ts:\d+\) in the state {n: 3}$/);
    expect(result.fault?.trace.length).toBeGreaterThan(0);
  });

  it('is reported with a trace if a step throws', async () => {
    const next = ({ n }: Counter): Counter => {
      if (n === 2) throw new TypeError('stuck');
      return { n: n + 1 };
    };
    const result = await explore(counter({ next }));
    expectFault(result, 'threw', /a step from the state {n: 2} threw TypeError: stuck/);
    expect(result.fault?.trace.map(({ state }) => state)).toEqual(['{n: 0}', '{n: 1}', '{n: 2}']);
  });

  it('is reported if a step is nondeterministic', async () => {
    let calls = 0;
    expectFault(
      await explore(counter({ next: () => ({ n: calls++ % 7 }) })),
      'not-deterministic',
      /gave different successors/,
    );
  });

  it('is reported during trace replay if a step is random', async () => {
    let asked = 0;
    // It misbehaves only from the state 150 on, where states are not explored twice.
    const next = ({ n }: Counter): Counter => ({ n: n < 150 ? n + 1 : 1_000 + asked++ });
    const bad = always<Counter>('small', ({ n }) => n < 1_000);
    expectFault(await explore(counter({ next, properties: [bad] })), 'not-deterministic', /cannot be replayed/);
  });

  it('is reported if a step mutates a state', async () => {
    const next = (state: { n: number; log: number[] }) => {
      state.log.push(state.n);
      return state.n < 5 ? { n: state.n + 1, log: [] } : undefined;
    };
    const init = () => [{ n: 0, log: [] }];
    expectFault(await explore(counter({ init, next })), 'not-deterministic', /modified a state in place/);
  });

  it('is reported if its states are not values', async () => {
    const next = ({ n }: Counter) => ({ n: n + 1, seen: new Set([n]) });
    expectFault(
      await explore(counter({ next })),
      'not-serializable',
      /a value of type Set cannot be part of a protocol state/,
    );
    expectFault(await explore(counter({ init: () => [1.5] })), 'not-serializable', /a natural number/);
    const mixed = { init: () => [1, { n: 0 }] };
    expectFault(await explore(counter(mixed)), 'not-serializable', /a number as their key and others do not/);
  });

  it('is reported if its initial states, bounds, key or symmetry throw', async () => {
    const fail = (): never => {
      throw new Error('broken');
    };
    expectFault(
      await explore(counter({ init: fail })),
      'threw',
      /^the initial states of counter threw Error: broken \(\S+\.test\.ts:\d+\)$/,
    );
    expectFault(
      await explore(counter({ within: fail })),
      'threw',
      /^the bounds threw Error: broken \(\S+\.test\.ts:\d+\) in the state {n: 0}$/,
    );
    expectFault(await explore(counter({ key: fail })), 'threw', /its key threw Error: broken/);
    const symmetric = await explore(counter({ canonical: fail }), { symmetry: true });
    expectFault(symmetric, 'threw', /computing its canonical form threw Error: broken/);
  });

  it('is explored even if its states cannot be printed, and its violation is reported without them', async () => {
    const show = ({ n }: Counter): Counter => {
      if (n === 2) throw new Error('unspeakable');
      return { n };
    };
    const bad = always<Counter>('small', ({ n }) => {
      if (n === 2) throw new Error('two');
      return true;
    });
    expectFault(
      await explore(counter({ show, properties: [bad] })),
      'threw',
      /two \(\S+\.test\.ts:\d+\) in the state that cannot be shown/,
    );
  });

  it('is incomplete if it exceeds the maximum map size, and no step is blamed', async () => {
    const next = ({ n }: Counter): Counter => {
      if (n === 5) throw new RangeError('Map maximum size exceeded');
      return { n: n + 1 };
    };
    expect(await explore(counter({ next }))).toMatchObject({ complete: false, stopped: 'memory', fault: undefined });
  });

  it('is reported, and does not pass, if a property returns a promise', async () => {
    const properties = [always<Counter>('later', (async () => true) as unknown as () => boolean)];
    expectFault(await explore(counter({ properties })), 'threw', /"later" threw .*it returned a promise; remove async/);
  });

  it('is reported if it has no initial state', async () => {
    expectFault(await explore(counter({ init: () => [] })), 'no-initial-state', /counter has no initial state/);
  });

  it('is refused if two properties share a name, or it lacks the requested symmetry', async () => {
    const twice = [sometimes<Counter>('p', () => true), sometimes<Counter>('p', () => true)];
    await expect(explore(counter({ properties: twice }))).rejects.toThrow(/Two properties of counter are named "p"/);
    await expect(explore(counter(), { symmetry: true })).rejects.toThrow(/declares no symmetry/);
  });
});

describe('fingerprints', () => {
  const of = (value: unknown): string => {
    const fingerprint = new Fingerprint();
    fingerprint.of(value);
    return `${fingerprint.hi} ${fingerprint.lo}`;
  };

  it('are equal for equal values, however they were made', () => {
    const a = PersistentMap.of<string, unknown>([
      ['a', 1],
      ['b', { c: [1, 2] }],
    ]);
    const b = PersistentMap.of<string, unknown>([
      ['b', { c: [1, 2] }],
      ['a', 1],
    ]);
    expect(of(a)).toBe(of(b));
    expect(of({ x: 1, y: [a] })).toBe(of({ y: [b], x: 1 }));
    expect(of([0, Number.NaN])).toBe(of([-0, Number.POSITIVE_INFINITY - Number.POSITIVE_INFINITY]));
  });

  it('differ for unequal values', () => {
    const values = [
      0,
      1,
      1n,
      '1',
      [1],
      [[1]],
      [1, 1],
      { 1: 1 },
      null,
      undefined,
      true,
      false,
      Number.NaN,
      2 ** 40,
      0.5,
      '',
    ];
    const more = [
      [],
      {},
      [[]],
      [[], []],
      { a: undefined },
      { a: 1, b: 2 },
      { a: 2, b: 1 },
      new Uint8Array([1]),
      PersistentMap.of([['a', 1]]),
    ];
    const all = [...values, ...more].map(of);
    expect(new Set(all).size).toBe(all.length);
  });

  it('do not depend on which parts are shared with another value', () => {
    const list = [{ a: 1 }, [2, { b: [3] }], 'text', undefined];
    const map = PersistentMap.of<string, unknown>([['a', list]]);
    const base = { list, map, n: 0, deep: { x: { y: { z: [list, { w: 1 }] } } } };
    const others = [
      ...[base, { ...base }, { ...base, n: 1 }, { ...base, n: -0 }, { n: 0, deep: base.deep, map, list }],
      ...[
        { ...base, list: [...list].reverse() },
        { ...base, list: list.slice(1) },
        { ...base, list: [...list, 5] },
      ],
      ...[
        { ...base, deep: { x: { y: { z: [list, { w: 2 }] } } } },
        { ...base, deep: list },
        { ...base, list: map },
      ],
      ...[{ list }, { more: 1, ...base }, { ...base, more: 1 }, list, map, 7, { ...base, map: map.set('b', list) }],
    ];
    const fingerprint = new Fingerprint();
    for (const near of [...others, undefined]) {
      fingerprint.nearTo(near);
      for (const other of others) {
        fingerprint.of(other);
        expect(`${fingerprint.hi} ${fingerprint.lo}`).toBe(of(other));
      }
    }
  });

  it('of a map do not depend on the map beside which they are computed', async () => {
    const entry = fc.tuple(
      fc.oneof(fc.nat(20), fc.constantFrom('1', 'a')),
      fc.option(fc.jsonValue({ maxDepth: 2 }), { nil: undefined }),
    );
    const edited = (map: PersistentMap<string | number, unknown>, edits: readonly [string | number, unknown][]) =>
      edits.reduce((all, [key, item]) => (item === undefined ? all.delete(key) : all.set(key, item)), map);
    const fingerprint = new Fingerprint();
    await fc.assert(
      fc.property(
        fc.array(entry, { minLength: 10, maxLength: 40 }),
        fc.array(entry, { maxLength: 4 }),
        (entries, edits) => {
          const map = edited(PersistentMap.empty(), entries);
          const next = { map: edited(map, edits) };
          fingerprint.nearTo({ map });
          fingerprint.of(next);
          expect(`${fingerprint.hi} ${fingerprint.lo}`).toBe(of(next));
        },
      ),
    );
  });

  it('are uniformly distributed in each word', () => {
    const words = [new Set<number>(), new Set<number>()];
    const fingerprint = new Fingerprint();
    const side = 300;
    for (let i = 0; i < side; i++) {
      for (let j = 0; j < side; j++) {
        fingerprint.of({ host: { epoch: i, role: 'waiting' }, sent: [j, i + j] });
        words[0]?.add(fingerprint.hi);
        words[1]?.add(fingerprint.lo);
      }
    }
    // Of 90,000 values about one pair shares a word of 32 bits.
    for (const seen of words) expect(seen.size).toBeGreaterThan(side * side - 12);
  });

  it('have a collision probability that grows with the square of the state count', () => {
    expect(collisionProbability(2 ** 20, false)).toBeCloseTo(2 ** -25, 12);
    expect(collisionProbability(2 ** 40, false)).toBe(1);
    expect(collisionProbability(2 ** 40, true)).toBe(0);
  });
});
