/** Events, callers, error codes and internal requests, as a leader evaluates them. */
import { describe, expect, it } from 'vitest';
import { handlers } from '../../src/define/transformers/handlers.js';
import { primaryBackup } from '../../src/define/transformers/primary-backup.js';
import { S, service } from '../../src/index.js';
import { withOptional } from '../../src/network/codec/schema.js';
import { definitionOf } from '../../src/services/definition.js';
import { evaluate } from '../../src/services/evaluation.js';
import { requestOf } from '../../src/services/logged-request.js';
import { bytesOf } from '../../src/services/machine.js';
import { E } from '../../src/spec/prelude.js';

const events = { counted: S.struct({ n: S.nat, by: S.nullable(S.text(8)) }) };
const errors = { full: { limit: S.nat }, closed: {} };

const serviceWith = (request, rest = {}) =>
  service({ name: 'counter', init: 0, events, requests: { step: request }, ...rest });

const evaluated = (request, caller = null) => {
  const given = { nowMs: 0, caller, checksNumbers: false, limited: (work) => E.right(work()) };
  return evaluate(definitionOf(serviceWith(request)), 0, { tag: 'step' }, given, () => 0).right;
};

const emitting =
  (then) =>
  (n, _, { emit, caller }) => {
    const event = { n, by: caller };
    emit('counted', event);
    event.n++;
    emit('counted', event);
    return then();
  };

describe('a request', () => {
  it('gets its caller, and yields its events as they were when it emitted them', () => {
    expect(evaluated({ apply: emitting(() => [1, 'ok']) }, 'ann').events).toEqual([
      { name: 'counted', value: { n: 0, by: 'ann' } },
      { name: 'counted', value: { n: 1, by: 'ann' } },
    ]);
    expect(evaluated({ returns: S.text(8), read: (_, __, { caller }) => caller }, 'bob').reply).toBe('bob');
  });

  it.each([
    ['refuses', { apply: emitting(() => ({ error: 'no' })) }],
    ['throws', { apply: emitting(() => JSON.parse('')) }],
    ['has a wrong result', { apply: emitting(() => [1, 2]) }],
    ['breaks a claim', { apply: emitting(() => [1, 'ok']), ensures: { never: () => false } }],
  ])('yields no event if it %s', (_, request) => {
    const { events, state, reply } = evaluated(request);
    expect([events, state, typeof reply.error]).toEqual([undefined, 0, 'string']);
  });

  it.each([
    ['there is no event "other"', { apply: (n, _, { emit }) => [n, emit('other', 1)] }],
    ['the event "counted" must be', { apply: (n, _, { emit }) => [n, emit('counted', { n: -1, by: null })] }],
    ['a read cannot emit', { returns: S.nat, read: emitting(() => 1) }],
    ['"timed: true"', { apply: (_n, _, { nowMs }) => [nowMs, 'ok'] }],
    ['the code "other": declare it', { errors, apply: () => ({ error: 'no', code: 'other' }) }],
    ['the details of "full" of step must be', { errors, apply: () => ({ error: 'no', code: 'full' }) }],
    ['the details of "closed"', { errors, apply: () => ({ error: 'no', code: 'closed', details: { a: 1 } }) }],
  ])('fails with: %s', (words, request) => {
    const { reply } = evaluated(request);
    expect(reply).toEqual({ error: expect.stringMatching(/^internal error: /) });
    expect(reply.error).toContain(words);
  });

  it.each([{ error: 'no' }, { error: 'no', code: 'closed' }, { error: 'no', code: 'full', details: { limit: 3 } }])(
    'refuses with %o',
    (refusal) => {
      expect(evaluated({ errors, apply: () => refusal }).reply).toStrictEqual(refusal);
      expect(evaluated({ errors, returns: S.nat, read: () => refusal }).reply).toStrictEqual(refusal);
    },
  );

  it('passes its events and its caller through api.apply', () => {
    const seen = [];
    const context = { caller: 'ann', emit: (name, { by }) => seen.push([name, by]) };
    serviceWith({ apply: emitting(() => [1, 'ok']) }).apply(0, { tag: 'step' }, context);
    expect(seen).toEqual(Array(2).fill(['counted', 'ann']));
  });
});

const apply = (n) => [n + 1, 'ok'];

it('an internal request is not offered, and is refused in the form of every version', () => {
  const first = service({ name: 'counter', init: 0, requests: { step: { apply }, expire: { apply } } });
  const upgrade = { from: first, keep: ['step'] };
  const second = service({ name: 'counter', init: 0, upgrade, requests: { expire: { internal: true, apply } } });
  const latest = definitionOf(second);
  expect(Object.keys(latest.language.askArguments)).toEqual(['step']);
  for (const line of ['expire', 'expire@2 {}'])
    expect(requestOf(latest, bytesOf(line))).toEqual(E.left('expire is internal: only a timer of counter can send it'));
});

const argumentIn = (type, json) =>
  E.map(({ b }) => b)(requestOf(definitionOf(serviceWith({ apply, args: { b: type } })), bytesOf(`step ${json}`)));

it.each([
  ['a map with such a getter', { size: S.nat }, '{"size":0}', '{"#ordered":[]}'],
  ['an object that only inherits a field', { ['__proto__']: S.struct({}) }, '{"__proto__":{}}', '{"other":1}'],
])('an argument that is a struct cannot be %s', (_, fields, right, wrong) => {
  expect([right, wrong].map((json) => E.isRight(argumentIn(S.struct(fields), json)))).toEqual([true, false]);
});

it('the longer form of a struct loses its undefined fields too', () => {
  const more = S.struct({ c: S.optional(S.nat) });
  const type = (w) => withOptional(w, { a: w.nat }, 'more', more(w));
  expect(argumentIn(type, '{"a":1,"more":{"c":{"#undefined":true}}}').right).toStrictEqual({ a: 1, more: {} });
});

it('a version inherits the events, and the consumers unless it lists its own', () => {
  const upgrade = { from: serviceWith({ apply }, { consumers: ['mail'] }) };
  const later = (rest) => definitionOf(serviceWith({ apply }, { upgrade, events: { reset: S.nat }, ...rest }));
  expect([...later({}).events.keys()]).toEqual(['counted', 'reset']);
  expect([later({}).consumers, later({ consumers: [] }).consumers]).toEqual([['mail'], undefined]);
});

const omitting = (name) => ({ [name]: S.optional(S.nat) });

const ownProtocol = (api) => handlers({ name: 'own', nodes: [1, 1], api, init: () => 0, onInput: (n) => n });

it.each([
  ['is not a schema', () => serviceWith({ apply }, { events: { counted: { n: S.nat } } })],
  ['cannot be called "a\\nb"', () => serviceWith({ apply }, { events: { 'a\nb': S.nat } })],
  ['list of different names', () => serviceWith({ apply }, { consumers: ['a', 'a'] })],
  ['declare its "events"', () => serviceWith({ apply }, { events: {}, consumers: ['a'] })],
  ['must give the fields of each code', () => serviceWith({ apply, errors: ['closed'] })],
  ['a timer cannot send a read', () => serviceWith({ internal: true, returns: S.nat, read: () => 1 })],
  ['every request of counter is internal', () => serviceWith({ internal: true, apply })],
  ['looks like a refusal', () => serviceWith({ apply, returns: S.struct({ error: S.text(8), code: S.text(8) }) })],
  [
    '"constructor" in the request "step" cannot be optional',
    () => serviceWith({ apply, args: omitting('constructor') }),
  ],
  ['"valueOf" in the request', () => serviceWith({ apply, args: { rows: S.list(S.struct(omitting('valueOf')), 2) } })],
  ['"toString" in the request', () => serviceWith({ apply, returns: S.struct(omitting('toString')) })],
  ['"valueOf" in the request', () => serviceWith({ apply, errors: { no: omitting('valueOf') } })],
  ['"valueOf" in the event "e"', () => serviceWith({ apply }, { events: { e: S.struct(omitting('valueOf')) } })],
  ['because it keeps no log of events', () => primaryBackup(serviceWith({ apply }))],
  ['carry only text', () => ownProtocol(serviceWith({ apply, errors }, { events: {} }))],
])('a declaration is refused with: %s', (words, declare) => expect(declare).toThrow(words));
