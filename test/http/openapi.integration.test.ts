/** The OpenAPI document against the port that serves it, for generated types and values. */
import { Validator } from '@seriousme/openapi-schema-validator';
import { Ajv2020 } from 'ajv/dist/2020.js';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decimalRangePattern } from '../../src/http/decimal-range.js';
import { sampleCallOf } from '../../src/http/sample-call.js';
import { S, service } from '../../src/index.js';
import { definitionOf } from '../../src/services/definition.js';
import { sized } from '../campaign-size.js';
import { LocalPort } from './local-port.js';

const ajv = new Ajv2020({ strictTypes: false });
const schemaIn = ({ content }, type = 'application/json') => ajv.compile(content[type].schema);

/** A type, with JSON values at and beyond its bounds. */
const typed = (schema, near) => ({ schema, near });

const stray = fc.constantFrom(null, true, 0, 1.5, '', '_', '7', 'null', '"a"', 'a b\n', [], {}, { '#bytes': 'AA==' });
const valuesOf = ({ near }) => fc.oneof({ arbitrary: near, weight: 12 }, { arbitrary: stray, weight: 1 });
const small = fc.nat(5);
const ranges = (bound) => fc.tuple(bound, bound).map(([a, b]) => (a < b ? [a, b] : [b, a]));
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

const scalars = fc.oneof(
  fc.constantFrom(
    typed(S.boolean, fc.boolean()),
    typed(S.float, fc.double({ noNaN: true, noDefaultInfinity: true })),
    typed(S.nat, fc.constantFrom(-1, 0, 2 ** 53 - 1, 2 ** 53)),
    typed(S.endPoint, fc.constantFrom('10.0.0.1:7001', '[::1]:1', 'a.example:65535', 'a.example', 'a:0')),
    typed(S.literal('a', 1, null), fc.constantFrom('a', 'b', 1, '1')),
  ),
  ranges(fc.integer({ min: -9, max: 9 })).map(([min, max]) =>
    typed(S.int(min, max), fc.integer({ min: min - 1, max: max + 1 })),
  ),
  ranges(fc.bigInt(-(2n ** 70n), 2n ** 70n)).map(([min, max]) =>
    typed(S.bigint(min, max), fc.constantFrom(min - 1n, min, max, max + 1n, `0${max}`, '-0').map(String)),
  ),
  small.map((n) => typed(S.text(n), fc.string({ unit: fc.constantFrom(...'a_"\\ \n1é+%&=#{'), maxLength: n + 1 }))),
  small.map((n) =>
    typed(S.bytes(n), fc.oneof(fc.uint8Array({ maxLength: n + 1 }).map(base64), fc.constantFrom('AB==', 'AA', '-_8='))),
  ),
);

const structOf = (inner) =>
  fc
    .dictionary(fc.constantFrom('a', 'b', 'code', '#c'), fc.tuple(inner, fc.boolean()), { maxKeys: 3 })
    .map((fields) => {
      const entries = Object.entries(fields);
      const schemas = entries.map(([name, [type, isOptional]]) => [
        name,
        isOptional ? S.optional(type.schema) : type.schema,
      ]);
      const near = Object.fromEntries(entries.map(([name, [type]]) => [name, valuesOf(type)]));
      const others = [fc.record(near, { requiredKeys: [] }), fc.record({ ...near, other: stray })];
      return typed(
        S.struct(Object.fromEntries(schemas)),
        fc.oneof({ arbitrary: fc.record(near), weight: 6 }, ...others),
      );
    });

const { type: types } = fc.letrec((tie) => ({
  type: fc.oneof(
    { maxDepth: 2 },
    scalars,
    structOf(tie('type')),
    fc
      .tuple(tie('type'), small)
      .map(([item, n]) => typed(S.list(item.schema, n), fc.array(valuesOf(item), { maxLength: n + 1 }))),
    tie('type').map((type) => typed(S.nullable(type.schema), type.near)),
    fc.tuple(tie('type'), tie('type')).map(([a, b]) => typed(S.union(a.schema, b.schema), fc.oneof(a.near, b.near))),
  ),
}));

const otherValueIn = (text: string) => {
  try {
    // A reply's JSON has no negative zero.
    const value = JSON.parse(JSON.stringify(JSON.parse(text)));
    return typeof value !== 'string' && { value };
  } catch {
    return false;
  }
};

it('the document and the node accept the same arguments, and a value comes back as it was sent', async () => {
  const drawn = await fc.sample(types, { seed: 1, numRuns: sized(50, 600) });
  const echo = ({ schema }) => ({
    args: { value: schema },
    returns: S.list(schema, 1),
    read: (_, { value }) => [value],
  });
  const requests = Object.fromEntries(drawn.map((type, i) => [`echo${i}`, echo(type)]));
  const local = await LocalPort.open({ api: service({ name: 'echo', init: 0, requests }) });
  const { body: document } = await local.call('/openapi.json');
  const counts = { 200: 0, 400: 0 };
  for (const [i, type] of drawn.entries()) {
    const { get, post } = document.paths[`/requests/echo${i}`];
    const [accepts, describes] = [schemaIn(post.requestBody), schemaIn(post.responses[200])];
    for (const sample of await fc.sample(valuesOf(type), { seed: i, numRuns: 12 })) {
      const sent = JSON.stringify({ value: sample });
      const { value } = JSON.parse(sent);
      const { status, body } = await local.call(`/requests/echo${i}`, sent);
      expect(status, `${sent} for ${JSON.stringify(get.parameters)}`).toBe(accepts({ value }) ? 200 : 400);
      counts[status]++;
      if (status !== 200) continue;
      expect([body, describes(body)]).toEqual([{ result: [value] }, true]);
      const text = typeof value === 'string' ? value : JSON.stringify(value);
      // In a query, text that is also the JSON of another allowed value means that value.
      const parsed = typeof value === 'string' && otherValueIn(text);
      const read = await local.call(`/requests/echo${i}?${new URLSearchParams({ value: text })}`);
      expect(read.body, text).toEqual({ result: [parsed && accepts(parsed) ? parsed.value : value] });
    }
    const definition = definitionOf(service({ name: 'one', init: 0, requests: { one: echo(type) } }));
    expect(accepts(JSON.parse(/'(.*)'$/.exec(sampleCallOf(definition, false))[1]))).toBe(true);
  }
  expect(Math.min(...Object.values(counts))).toBeGreaterThan(2 * drawn.length);
  expect(await new Validator().validate(document)).toEqual({ valid: true });
});

it('the document is valid, and describes refusals, events and cursors as they are sent', async () => {
  const local = await LocalPort.open();
  const { body: document } = await local.call('/openapi.json');
  const validator = new Validator();
  expect(await validator.validate({ ...document, paths: { '/': { get: { responses: 1 } } } })).toMatchObject({
    valid: false,
  });
  expect(await validator.validate(document)).toEqual({ valid: true });
  const { paths } = validator.resolveRefs();
  for (const [path, sent] of [
    ['/requests/buy', { count: 1 }],
    ['/requests/buy', { count: 5000 }],
    ['/requests/buy', { count: 0 }],
    ['/requests/annotate', { note: 'refuse' }],
    ['/events'],
    ['/consumers/mail', { cursor: 1 }],
  ]) {
    const { status, headers, body } = await local.call(path, sent);
    const { responses } = paths[path][sent ? 'post' : 'get'];
    const describes = schemaIn(responses[status] ?? responses.default, headers['content-type']);
    expect([path, describes(body), describes({ wrong: 1 })]).toEqual([path, true, false]);
  }
});

it("a bigint's pattern matches exactly its range", async () => {
  const bounds = fc.oneof(fc.bigInt(-1200n, 1200n), fc.bigInt());
  const matchesRange = ([min, max], other: bigint): void => {
    const pattern = new RegExp(decimalRangePattern(min, max));
    for (const n of [min - 1n, min, min + 1n, max - 1n, max, max + 1n, (min + max) / 2n, max / 10n, 0n, other])
      expect(pattern.test(String(n)), `${n}`).toBe(n >= min && n <= max);
  };
  await fc.assert(fc.property(ranges(bounds), bounds, matchesRange), { seed: 1, numRuns: 1000 });
});
