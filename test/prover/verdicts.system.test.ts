/** What an author learns from each verdict. */
import nodeCrypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { expect, it, onTestFinished } from 'vitest';
import { proveService } from '../../src/prover/prove.js';
import { reportOf } from '../../src/prover/report.js';
import type { AnyService } from '../../src/services/api.js';
import { definitionKey, definitionOf, type Executed, execute } from '../../src/services/definition.js';
import { type Evaluation, evaluate } from '../../src/services/evaluation.js';
import { E } from '../../src/spec/prelude.js';
import { serviceOf } from './small-services.js';

const reportFor = async (code: string, options = {}): Promise<string> =>
  reportOf(await proveService(serviceOf(code), options)).join('\n');

it('a proof states the bound on the number of requests, and only if it needs one', async () => {
  expect(await reportFor('one(0, { n }, (s, { n }) => s + n, (s) => s >= 0)')).toContain('At most 10^12 requests');
  expect(await reportFor('one(0, { n }, (_, { n }) => n, (s) => s >= 0)')).not.toContain('Assumptions');
});

it('a proof states the bound on the clocks if only a migration or an invariant reads one', async () => {
  const idle = "{ apply: (s) => [s, 'ok'] }";
  const upgrade = `{ from: request(0, ${idle}), migrate: (_, { nowMs }) => nowMs }`;
  expect(await reportFor(`request(0, ${idle}, { upgrade: ${upgrade} })`)).toContain('Every clock stays');
  const withRest = `{ from: request(0, ${idle}), migrate: (...args) => args[1].nowMs }`;
  expect(await reportFor(`request(0, ${idle}, { upgrade: ${withRest} })`)).toContain('Every clock stays');
  expect(await reportFor('one(0, {}, (s) => s, () => Date.now() <= 1e13)')).toContain('Every clock stays');
});

it('a proof names a timer that only a version in between cannot execute', async () => {
  const go = "{ timed: true, apply: (s, _, { schedule }) => { schedule('k', 1, { tag: 'go' }); return [s, 'ok']; } }";
  const second = `request(0, { returns: n, read: () => 0 }, { upgrade: { from: request(0, ${go}) } })`;
  expect(await reportFor(`request(0, ${go}, { upgrade: { from: ${second} } })`)).toContain(
    'No timer for go is pending',
  );
});

it('the solver finds a value that no random run tries', async () => {
  const proof = await proveService(
    serviceOf('one(0, { x: S.int(0, 1e9) }, (_, { x }) => x, (s) => s * 7 + 3 !== 864_197_526)'),
  );
  expect(proof).toMatchObject({ result: 'counterexample', trace: ['go 123456789 -> "ok"'] });
});

it('a trace crosses a migration', async () => {
  const first = 'one(0, { x: S.int(0, 1e9) }, (_, { x }) => x, () => true)';
  const more = `{ upgrade: { from: ${first}, migrate: (s) => s * 3 + 1 }, invariants: { rare: (s) => s !== 370_368 + 1 } }`;
  const proof = await proveService(serviceOf(`request(0, { apply: (s) => [s, 'ok'] }, ${more})`));
  expect(proof).toMatchObject({ trace: ['go 123456 -> "ok"', expect.stringMatching(/^switch to version 2/)] });
});

it('a trace starts from a state that only a long run reaches', async () => {
  const next = '(s, { x }) => ({ turns: s.turns + 1, hit: s.turns === 25 && x * 7 === 864_192 })';
  const code = `one({ turns: 0, hit: false }, { x: S.int(0, 1e9) }, ${next}, (s) => !s.hit)`;
  const proof = await proveService(serviceOf(code));
  expect(proof.result === 'counterexample' && proof.trace.slice(25)).toEqual(['go 123456 -> "ok"']);
});

it('a trace shows the readings of the clock and of the random source', async () => {
  const report = await reportFor('holds({}, () => Date.now() !== 1234567 || Math.floor(Math.random() * 1e6) !== 777)');
  expect(report).toContain('1. go (Date.now() = 1234567, Math.random() = 0.0007775) -> "ok"');
});

it('a trace names the caller, and only if the bug needs one', async () => {
  const code = (test: string): string =>
    `request(0, { apply: (s, _, { caller }) => [${test} ? 1 : s, 'ok'] }, { invariants: { claim: (s) => s === 0 } })`;
  expect(await reportFor(code("caller === 'the root'"))).toContain('1. go (by "the root") -> "ok"');
  expect(await reportFor(code('caller !== 0'))).toContain('1. go -> "ok"');
});

it('a trace has an internal request only after its timer was scheduled', async () => {
  const code = (n: number): string => {
    const start = `{ timed: true, apply: (s, _, { schedule }) => (schedule('k', 1e9, { tag: 'end', n: ${n} }), [s, 'ok']) }`;
    const end = "{ args: { n }, internal: true, apply: (_, { n }) => [n, 'ok'] }";
    return `service({ name: 'small', init: 0, requests: { start: ${start}, end: ${end} }, invariants: { claim: (s) => s !== 7 } })`;
  };
  expect(await reportFor(code(7))).toMatch(/1\. start .*\n {2}2\. end 7 \(timer at 10\d{8} ms\)/);
  expect(await reportFor(code(6))).toContain('INCONCLUSIVE: end may break "claim"');
});

it('a proof states that it assumes the size of large events and details', async () => {
  const go = "{ errors: { no: { text: S.text(1e6) } }, apply: (s) => [s, 'ok'] }";
  const report = await reportFor(`request(0, ${go}, { events: { big: S.text(1e6) } })`);
  expect(report).toContain('No result of go is larger');
  expect(report).toContain('No event big is larger');
});

it('a claim that is not inductive comes with the state and the request that break it', async () => {
  const proof = await proveService(serviceOf('one({ x: 0 }, {}, ({ x }) => ({ x: x + 2 }), ({ x }) => x !== 3)'));
  expect(proof).toMatchObject({
    result: 'unknown',
    gaps: [{ kind: 'invariant', what: 'claim', state: '{x: 1}', request: 'go {}' }],
  });
  expect(reportOf(proof).join('\n')).toContain('add an invariant that excludes the state');
});

it('a number without a bound is no proof', async () => {
  const proof = await proveService(serviceOf('one(0, { x: S.int(0, 1e9) }, (s, { x }) => s + x, (s) => s >= 0)'));
  expect(proof).toMatchObject({ result: 'unknown', gaps: [{ kind: 'exact' }] });
});

it('a proof ends at its time limit, and the next one works', async () => {
  const code = 'holds({ n }, ({ n }) => n >= 0)';
  expect(await reportFor(code, { timeLimitMs: 1 })).toMatch(/^INCONCLUSIVE: the time limit/);
  expect(await reportFor(code)).toContain('PROVED');
});

it.each<readonly [string, object, PropertyKey]>([
  ['includes', Array.prototype, 'includes'],
  ['getTime', Date.prototype, 'getTime'],
  ['size', Set.prototype, 'size'],
  ['species', Array, Symbol.species],
])('a changed built-in member is refused: %s', async (_, owner, key) => {
  const original = Object.getOwnPropertyDescriptor(owner, key) as PropertyDescriptor;
  const kind = original.get ? 'get' : 'value';
  Object.defineProperty(owner, key, { [kind]: new Proxy(original[kind], {}) });
  onTestFinished(() => void Object.defineProperty(owner, key, original));
  expect(await reportFor('holds({}, () => true)')).toMatch(/^REFUSED: a module has added or replaced a method/);
});

it.each<readonly [string, object, string, PropertyDescriptor, string]>([
  ['a new static method', Object, 'from', { value: Array.from }, 'Array.isArray(Object.from([1]))'],
  ['a function that folds constants', Math, 'ceil', { value: new Proxy(Math.ceil, {}) }, 'true'],
  ['the global Math', globalThis, 'Math', { value: new Proxy(Math, {}) }, 'true'],
  ['a read-only inherited property', Object.prototype, 'valueOf', { writable: false }, '({}.valueOf = true)'],
])('a changed built-in object is refused: %s', async (_, owner, key, change, claim) => {
  const original = Object.getOwnPropertyDescriptor(owner, key);
  Object.defineProperty(owner, key, { configurable: true, ...change });
  onTestFinished(
    () => void (original ? Object.defineProperty(owner, key, original) : Reflect.deleteProperty(owner, key)),
  );
  expect(await reportFor(`rare(() => ${claim})`)).toMatch(/^REFUSED: a module has added or replaced a method/);
});

it('a built-in class with another prototype is refused', async () => {
  Object.setPrototypeOf(Array.prototype, { 77: 1 });
  onTestFinished(() => void Object.setPrototypeOf(Array.prototype, Object.prototype));
  expect(await reportFor('rare(() => [][77] === undefined)')).toMatch(/^REFUSED: a module has added or replaced/);
});

it.each<readonly [string, object, string, string]>([
  ['randomUUID of node:crypto', nodeCrypto, 'randomUUID', 'randomUUID().length <= 36'],
  ['the global crypto.randomUUID', Object.getPrototypeOf(crypto), 'randomUUID', 'crypto.randomUUID().length <= 36'],
  ['Date', globalThis, 'Date', 'new Date().getTime() >= 0'],
  ['RangeError', globalThis, 'RangeError', "!!new RangeError('no')"],
])('a replaced global is refused: %s', async (_, owner, key, claim) => {
  const original = Reflect.get(owner, key);
  Reflect.set(owner, key, new Proxy(original, {}));
  syncBuiltinESMExports();
  onTestFinished(() => {
    Reflect.set(owner, key, original);
    syncBuiltinESMExports();
  });
  expect(await reportFor(`rare(() => ${claim})`, { isInductionOnly: true })).toMatch(/^REFUSED/);
});

it('another object in the place of the global crypto is refused, although it has the real randomUUID', async () => {
  const original = Object.getOwnPropertyDescriptor(globalThis, 'crypto') as PropertyDescriptor;
  const other = { randomUUID: crypto.randomUUID };
  Object.defineProperty(globalThis, 'crypto', { get: () => other });
  onTestFinished(() => void Object.defineProperty(globalThis, 'crypto', original));
  const report = await reportFor('rare(() => crypto.randomUUID().length <= 36)', { isInductionOnly: true });
  expect(report).toMatch(/^REFUSED: .* a module has replaced crypto/);
});

it('a proof states the locale if the code depends on it', async () => {
  expect(await reportFor("holds({}, () => 'a'.localeCompare('b') < 0)")).toContain('localeCompare uses the locale');
});

it('a sum is refused if its guard rejects a tag that a member allows', async () => {
  const tagged = (tags: string): string =>
    `request(0, { returns: (w) => w.sum('t')({ a: w.struct({ t: w.literal(${tags}) }) }), read: () => ({ t: 'a' }) })`;
  expect(await reportFor(tagged("'a'"))).toContain('PROVED');
  expect(await reportFor(tagged("'a', 'b'"))).toMatch(/^REFUSED: a member of a sum/);
});

it.each(['w.int(0, -1)', 'w.bigint(1n, 0n)', 'w.text(-1)', 'w.bytes(-1)', 'w.list(w.nat, -1)'])(
  'a schema that allows no value does not load, because any claim would follow from its bounds: %s',
  (word) => {
    const code = `holds({ i: S.union(signed, (w) => ${word}) }, () => true)`;
    expect(() => serviceOf(code)).toThrow(/invalid bound|S.bigint needs two bigints/);
  },
);

const run = (api: AnyService, args: object): Executed =>
  execute(definitionOf(api), definitionOf(api).init, { tag: 'go', ...args }, { reloads: true });

const storing = (type: string): string =>
  `one(0, { x: S.int(0, 1e9), v: ${type} }, (s, { x, v }) => (x * 7 === 864192 ? v : s), () => true)`;

it.each([
  "S.optional(S.list(key, 3), 'ab'.match(/a/))",
  'S.optional(S.struct({ n }), Object.assign(Object.create(null), { n: 1 }))',
  'S.list(S.struct({ o: S.optional(S.struct({ n }), { n: 1, [Symbol()]: 1 }) }), 2)',
  "S.union(key, S.struct({ n, o: S.optional(S.struct({}), Object.defineProperty({}, 'a', { value: 1 })) }))",
])('a default is stored as plain data: %s', async (type) => {
  const api = serviceOf(storing(type));
  expect(reportOf(await proveService(api)).join('\n')).toContain('PROVED');
  const given = type.startsWith('S.list') ? [{}] : type.startsWith('S.union') ? { n: 1 } : undefined;
  const { state, reply } = run(api, { x: 123456, v: given });
  expect(reply).toBe('ok');
  expect(state).toStrictEqual(JSON.parse(JSON.stringify(state)));
});

it.each([
  ['S.optional(S.literal(0), -0)', 'reply.details.d', 0],
  ['S.optional(S.list(S.literal(0, 1), 2), [-0])', 'reply.details.d[0]', [0]],
])('the proof and the node agree that a default of -0 is 0: %s', async (type, zero, d) => {
  const apply = "(s, { x }) => (x * 7 === 864192 ? { error: 'no', code: 'no' } : [s, 'ok'])";
  const claim = `(_, __, reply) => reply === 'ok' || 1 / ${zero} > 0`;
  const api = serviceOf(
    `request(0, { args: { x: S.int(0, 1e9) }, errors: { no: { d: ${type} } }, apply: ${apply}, ensures: { claim: ${claim} } })`,
  );
  expect(await proveService(api, { isInductionOnly: true })).toMatchObject({ result: 'proved' });
  expect(run(api, { x: 123456 }).reply).toEqual({ error: 'no', code: 'no', details: { d } });
});

it('the proof and the node agree that an object with bytes can be in a result twice', async () => {
  const read = '(_, { x, data }) => { const o = { data }; return x * 7 === 864192 ? [o, o] : []; }';
  const api = serviceOf(
    `request(0, { args: { x: S.int(0, 1e9), data: S.bytes(4) }, returns: S.list(S.struct({ data: S.bytes(4) }), 2), read: ${read}, ensures: { claim: (_, __, reply) => reply[0] === reply[1] } })`,
  );
  expect(await proveService(api, { isInductionOnly: true })).toMatchObject({ result: 'proved' });
  const data = Uint8Array.of(1);
  const leader: Evaluation = { nowMs: 0, checksNumbers: false, limited: (work) => E.right(work()) };
  const outcome = evaluate(definitionOf(api), 0, { tag: 'go', x: 123456, data }, leader, () => undefined);
  expect(outcome).toMatchObject({ right: { reply: [{ data }, { data }] } });
});

it.each(['valueOf', '__proto__'])('a struct that is extended by an inherited name does not load: %s', (name) => {
  const type = `(w) => w.extended(w.struct({ a: w.nat }), w.struct({ a: w.nat, ['${name}']: w.float }), '${name}')`;
  const emitting = `request(0, { apply: (s, _, { emit }) => (emit('e', { a: 1 }), [s, 'ok']) }, { events: { e: ${type} } })`;
  for (const code of [emitting, storing(type)]) expect(() => serviceOf(code)).toThrow('every object inherits it');
});

it('plain defaults are proved, also inside a union', async () => {
  const member = "S.struct({ to: S.endPoint, tags: S.optional(S.list(key, 3), ['a']) })";
  const other = 'S.struct({ b: S.optional(S.bytes(2), new Uint8Array(1)), big: S.optional(S.bigint(0n, 9n), 1n) })';
  expect(await reportFor(storing(`S.union(${member}, ${other})`))).toContain('PROVED');
});

it.each([
  [
    'a default',
    'proved',
    "((D) => { const api = request(0, { args: { x: S.int(0, 1e9) }, apply: (s, { x }, { emit }) => (x * 7 === 864192 && emit('e', {}), [s, 'ok']) }, { events: { e: S.struct({ l: S.optional(S.list(n, 2), D) }) } }); D.push(-1); return api; })([])",
  ],
  [
    'a new field',
    'counterexample',
    "((f) => { const u = S.union(S.struct(f), key); f.b = n; return request(0, { args: { x: S.int(0, 1e9) }, returns: u, read: (s, { x }) => (x * 7 === 864192 ? { a: 1, b: 1 } : 'k') }); })({ a: n })",
  ],
  [
    'a narrower field',
    'counterexample',
    '((f) => { const u = S.union(S.struct(f)); f.a = n; return holds({ u }, ({ u }) => u.a * 7 !== 864192); })({ a: S.nat })',
  ],
  [
    'a bound that a function reads',
    'counterexample',
    '((max) => { const u = S.union((w) => w.int(0, max)); max = 1e9; return request(0, { args: { x: S.int(0, 1e9) }, returns: u, read: (s, { x }) => (x * 7 === 864192 ? 1e9 + 1 : max) }); })(9)',
  ],
])('the proof and the node agree on a schema whose source changes: %s', async (_, result, code) => {
  const api = serviceOf(code);
  expect(await proveService(api)).toMatchObject({ result });
  if (result === 'proved')
    expect(run(api, { x: 123456 })).toMatchObject({ reply: 'ok', events: [{ value: { l: [] } }] });
});

it.each(['new Map()', 'undefined', '1n'])('a literal that JSON cannot hold does not load: %s', (value) => {
  for (const type of [`S.literal('ok', ${value})`, `(w) => w.literal('ok', ${value})`])
    expect(() => serviceOf(storing(`S.struct({ c: ${type} })`))).toThrow('value 2 of S.literal must be');
});

it.each([
  storing('S.nullable((w) => S.optional(n)(w))'),
  // Without its further fields, the result of this kept request would be a refusal.
  "((from) => service({ name: 'small', init: 0, requests: { add: { apply: (s) => [s, 'ok'] } }, upgrade: { from, keep: ['go'] } }))(request(0, { args: { x: S.int(0, 1e9) }, returns: (w) => S.optional(S.struct({ error: key, n: S.optional(n) }))(w), read: (s, { x }) => (x * 7 === 864192 ? { error: 'a', extra: 1 } : { error: 'a', n: 1 }) }))",
])('a schema that hides an optional part from S does not load: %s', (code) => {
  expect(() => serviceOf(code)).toThrow('cannot be S.optional');
});

it('a service that a copy of release 0.9.0 has declared is refused', async () => {
  const api = serviceOf('holds({}, () => true)');
  const { transitions: _, ...earlier } = definitionOf(api);
  expect(await proveService({ ...api, [definitionKey]: earlier } as AnyService)).toMatchObject({
    result: 'refused',
    reason: expect.stringContaining('upgrade that copy'),
  });
});

it.each([
  'rare(() => K.size === 1)',
  'one(OrderedMap.empty(), { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? K : s), () => true)',
  'holds({ n }, ({ n }) => n >= 0 || K.size === 1)',
])('a constant map that cannot be read is refused: %s', async (code) => {
  expect(() => serviceOf(`((K) => ${code})(OrderedMap.of([[1, 'low']]))`)).toThrow('must be a string');
  for (const map of ['new Proxy(new Map(), {})', 'Object.create(Map.prototype)'])
    expect(await reportFor(`((K) => ${code})(${map})`)).toMatch(/^REFUSED: a constant of the module cannot be read/);
});

it('a difference between the encoding and the real code is no proof', async () => {
  const api = serviceOf('request(0, { returns: S.nat, read: () => 1 })');
  // The prover interprets `read`, and a node calls `apply`.
  Object.assign(definitionOf(api).requests.get('go') as object, { apply: (state: unknown) => [state, 2] });
  expect(await proveService(api)).toMatchObject({
    result: 'unknown',
    reason: expect.stringContaining('the encoding differs'),
  });
});
