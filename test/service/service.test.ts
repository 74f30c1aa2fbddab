/** A service by itself: its types, its text forms, its failures and its trial. */
import { describe, expect, expectTypeOf, it } from 'vitest';
import { handlers } from '../../src/define/transformers/index.js';
import { codecOf, defineSystem, E, messagesOf, PersistentMap, S, service, type TypeOf } from '../../src/index.js';
import { Random } from '../../src/platform/random.js';
import { SentPackets } from '../../src/protocol/sent-packets.js';
import type { AnyService } from '../../src/services/api.js';
import { definitionOf, languageOf } from '../../src/services/definition.js';
import { bytesOf, machineOf, textOf } from '../../src/services/machine.js';
import { assertExercised, trialOf } from '../../src/services/trial.js';
import { RequestSource } from '../../src/services/workload.js';
import { counter, counterParts, queue } from './systems.js';

/** A service with one request `go`, without a type check, as the command line loads it. */
const untyped = (go: object, more: object = {}): AnyService =>
  service({ name: 'untyped', init: 0, requests: { go }, ...more } as never);

const verdictOf = (api: AnyService): unknown => trialOf(definitionOf(api)).verdict;

describe('a declaration', () => {
  it('types its requests, its results and its sent packets', () => {
    const [, size] = queue.apply([{ name: 'a', weight: 1 }], { tag: 'size' });
    expectTypeOf(size).toEqualTypeOf<number | { readonly error: string }>();
    expect(size).toBe(1);
    // @ts-expect-error: a job has a weight
    expect(() => queue.apply([], { tag: 'enqueue', job: { name: 'a' } })).toThrow('"job" of enqueue must be { name:');
    const sent = new SentPackets<TypeOf<typeof counter.messages>>(codecOf(counter.messages).encode);
    expectTypeOf(sent.tagged('nextReply').map(({ message }) => message.result)).toEqualTypeOf<number[]>();
  });

  const apply = (state: number) => [state, 'ok'];
  it.each<[string, () => unknown]>([
    ['exactly one of the functions', () => untyped({})],
    ['needs "returns"', () => untyped({ read: () => 1 })],
    ['has no field "result"', () => untyped({ apply, result: S.nat })],
    ['"name" of the request "go" is not a schema', () => untyped({ apply, args: { name: S.text } })],
    ['an argument called "seqno"', () => untyped({ apply, args: { seqno: S.nat } })],
    ['"n" of go must be a whole number', () => untyped({ apply, args: { n: S.nat }, examples: [{ n: -1 }] })],
    ['looks like a refusal', () => untyped({ apply, returns: S.struct({ error: S.text(9) }) })],
    ['PersistentMap', () => untyped({ apply }, { init: new Map() })],
    ['has no field "invariant"', () => defineSystem({ ...counterParts, invariant: {} } as never)],
    ['has no field "eventual"', () => handlers({ name: 'x', nodes: [1, 1], init: () => 0, eventual: {} } as never)],
    ['any reply would pass', () => defineSystem({ ...counterParts, api: untyped({ apply }, { linearizable: false }) })],
    ['no network "bussy"', () => defineSystem({ ...counterParts, liveUnder: ['bussy'] } as never)],
    ['lacks the messages next', () => defineSystem({ ...counterParts, schema: messagesOf({ a: {} }) } as never)],
  ])('is refused with: %s', (words, declare) => expect(declare).toThrow(words));
});

describe('the text of a request', () => {
  it.each([
    [S.text(9), ['', 'a b', '"a"', '12', 'null', '\n']],
    [S.nullable(S.text(9)), [null, 'null', '"null"', '12', '']],
    [S.literal('1', 1, true), ['1', 1, true]],
    [S.bytes(4), [new Uint8Array([0, 255])]],
    [S.nullable(S.list(S.struct({ b: S.text(9), a: S.int(-5, 5) }), 2)), [null, [], [{ b: 'x y', a: -5 }]]],
  ])('keeps every value of type %#', (type, values) => {
    const language = languageOf(untyped({ args: { value: type }, returns: type, read: () => null }));
    for (const value of values) {
      const request = { tag: 'go', value };
      expect(language.parse(language.lineOf(request))).toEqual(request);
      expect(language.requestOf(language.callOf(request))).toEqual(request);
      expect(language.valueOf('go', language.resultOf('go', value))).toEqual(value);
    }
  });

  it('is what logs store, and a replica refuses other bytes', () => {
    const { apply } = machineOf(queue);
    const { state } = apply([], bytesOf('enqueue {"weight":1,"name":"a"}'));
    expect(textOf(apply(state, bytesOf('dequeue')).reply)).toBe('{"name":"a","weight":1}');
    expect(textOf(apply(state, new Uint8Array([255])).reply)).toContain('{"error":"queue has no request');
  });
});

describe('a faulty request', () => {
  type State = PersistentMap<string, number[]>;
  it.each<[string, (state: State) => unknown]>([
    ['threw SyntaxError', () => JSON.parse('{')],
    ['in place', (state) => [state, String(state.get('a')?.push(1))]],
    ['Map', () => [new Map(), '']],
    ['return [nextState, result]', (state) => state],
    ['asynchronous', async (state) => [state, '']],
    ['allows only text', (state) => [state.delete('a'), new Date(0)]],
    ['larger than', (state) => [state.delete('a'), 'x'.repeat(1_100_000)]],
  ])('changes nothing, and fails the trial with: %s', (words, apply) => {
    const fresh = (): State => PersistentMap.of([['a', []]]);
    const api = untyped({ apply, returns: S.text(2_000_000) }, { init: fresh() });
    // A state from a checkpoint has not passed through the service before.
    const { state, reply } = machineOf<State>(api).apply(fresh(), bytesOf('go'));
    expect([...state]).toEqual([['a', []]]);
    expect(textOf(reply)).toContain(words);
    expect(verdictOf(api)).toMatchObject({ left: { evidence: { requests: 'go' } } });
  });
});

describe('the trial', () => {
  it('finds the accounts in the initial state, and shrinks a payment to oneself', () => {
    const bank = service({
      name: 'bank',
      init: { treasury: 50 } as Record<string, number>,
      requests: {
        pay: {
          args: { from: S.text(9), to: S.text(9), amount: S.nat },
          apply: (all, { from, to, amount }) => {
            const left = (all[from] ?? 0) - amount;
            return left < 0 ? { error: 'no funds' } : [{ ...all, [from]: left, [to]: (all[to] ?? 0) + amount }, 'ok'];
          },
        },
      },
      invariants: { conserved: (all) => Object.values(all).reduce((a, b) => a + b) === 50 },
    });
    const requests = expect.stringMatching(/^(pay treasury \w+ \d+; )?pay (\w+) \2 \d+$/);
    expect(verdictOf(bank)).toMatchObject(E.left({ rule: 'conserved', evidence: { requests } }));
  });

  it('notices a hidden variable', () => {
    let hidden = 0;
    const rule = expect.stringContaining('go depends only on the state and its arguments');
    expect(verdictOf(untyped({ apply: () => [hidden++, 'ok'] }))).toMatchObject(E.left({ rule }));
  });

  it('asks for examples if every generated request is refused', () => {
    const apply = (n: number, { seat }: { seat: string }) => (seat === '12A' ? [n + 1, 'ok'] : { error: 'no seat' });
    const go = { args: { seat: S.text(3) }, apply };
    expect(() => assertExercised(definitionOf(untyped(go)))).toThrow('add examples: [{ seat: ... }]');
    expect([...trialOf(definitionOf(untyped({ ...go, examples: [{ seat: '12A' }] }))).writers]).toEqual(['go']);
  });

  it('passes returned IDs to later requests', () => {
    const locks = service({
      name: 'locks',
      init: 7000,
      requests: {
        acquire: { returns: S.text(16), apply: (n) => [n + 1, `lease-${n + 1}`] },
        release: {
          args: { lease: S.text(16) },
          apply: (n, { lease }) => (lease === `lease-${n}` ? [n + 1, 'ok'] : { error: 'stale' }),
        },
      },
    });
    expect(trialOf(definitionOf(locks)).writers).toContain('release');
  });
});

it('writes unique values in most runs', () => {
  const register = untyped({ args: { value: S.text(9) }, apply: (_: unknown, args: object) => [args, 'ok'] });
  const random = new Random(1);
  const runs = Array.from({ length: 20 }, () => new RequestSource(definitionOf(register), random));
  const unique = runs.filter((run) => new Set(Array.from({ length: 20 }, () => run.next(random).value)).size === 20);
  expect(unique.length).toBeGreaterThan(10);
});
