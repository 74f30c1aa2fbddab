/** `S.bigint` in every form that a schema takes. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { arbitraryOf } from '../../src/checks/simulator/arbitrary.js';
import { codecOf, E, messagesOf, S, service } from '../../src/index.js';
import { definitionOf } from '../../src/services/definition.js';
import { loggedLine, loggedRequest } from '../../src/services/logged-request.js';
import { signaturesOf, withRetired } from '../../src/services/retired.js';
import { searchService, upTo } from '../../src/services/search.js';

const amount = S.bigint(-5n, 2n ** 64n);
const entry = S.struct({ amount, fee: S.optional(amount, 1n), parts: S.list(S.nullable(amount), 2) });
const ambiguous = S.union(S.text(4), S.nat, S.bigint(0n, 9n), entry);
const args = { amount, entry, ambiguous, tip: S.optional(amount) };
const requests = { put: { args, returns: S.struct(args), apply: (n, given) => [n, given] } };
const first = service({ name: 'sums', init: 0, requests });
const { language } = definitionOf(first);

it('survives the codec, a line, a history and a later version', async () => {
  const messages = messagesOf({ put: args });
  const codec = codecOf(messages);
  const later = { put: { ...requests.put, returns: amount } };
  const second = definitionOf(service({ name: 'sums', init: 0, upgrade: { from: first }, requests: later }));
  const samples = await fc.sample(arbitraryOf(messages), { seed: 1, numRuns: 200 });
  for (const message of [...samples, ...['5', 5, 5n].map((one) => ({ ...samples[0], ambiguous: one }))]) {
    const { tag, ...values } = message;
    expect(codec.decode(codec.encode(message))).toStrictEqual(E.right(message));
    expect(language.parse(language.lineOf(message))).toStrictEqual(message);
    expect(language.requestOf(language.callOf(message))).toEqual(message);
    expect(language.valueOf(tag, language.resultOf(tag, values))).toEqual(values);
    expect(loggedRequest(second, loggedLine(second, message))).toEqual(message);
  }
});

it('is decimal on the command line, and exact beyond 2^53', () => {
  const request = language.parse('put 9007199254740993 {"amount":"-5","parts":[null,"7"]} x');
  expect(request).toMatchObject({ amount: 2n ** 53n + 1n, entry: { amount: -5n, fee: 1n, parts: [null, 7n] } });
  const { tag, ...values } = request;
  expect(JSON.parse(language.resultOf(tag, values))).toMatchObject({ amount: '9007199254740993' });
});

it.each(['-6', '18446744073709551617', '1.0', '1e3', '01', '0x1', '1n', '-0'])('refuses %s', (word) => {
  expect(() => language.parse(`put ${word} {"amount":"1","parts":[]} x`)).toThrow(
    `must be a bigint from -5 to 18446744073709551616 (in JSON, a string of digits), not "${word}"`,
  );
});

it('needs bigints as its bounds', () => expect(() => S.bigint(0, 5)).toThrow('S.bigint needs two bigints'));

it('is generated near the constants of the code, and where a number would lose digits', () => {
  const finding = (apply, holds) => {
    const api = service({ name: 's', init: 0n, requests: { go: { args: { amount }, apply } }, invariants: { holds } });
    return searchService(definitionOf(api), 1, upTo(3000)).finding?.violation.evidence.requests;
  };
  const isZero = (n) => n === 0n;
  expect(finding((n, { amount }) => [amount === 777_123n ? 1n : n, 'ok'], isZero)).toBe('go 777123');
  expect(finding((_, { amount }) => [BigInt(Number(amount)) - amount, 'ok'], isZero)).toMatch(/^go \d{16,}$/);
});

it('the signatures of a retired version keep what it declared, and have no further parts without that', () => {
  const plain = service({ name: 's', init: 0, requests: { go: { args: { n: S.int(0, 1) }, apply: () => [0, 'ok'] } } });
  expect(signaturesOf([definitionOf(plain)])).toBe(
    '[[1,[["go",[["n",{"kind":"int","min":0,"max":1}]],{"kind":"literal","values":["ok"]}]]]]',
  );
  const all = { ...requests, end: { ...requests.put, internal: true, errors: { low: { amount } } } };
  const stored = signaturesOf([definitionOf(service({ name: 's', init: 0, events: { entry }, requests: all }))]);
  const { previous } = withRetired(definitionOf(service({ name: 's', init: 0, version: 2, requests })), stored);
  expect(signaturesOf([previous])).toBe(stored);
  expect([previous.events.size, previous.requests.get('end').errors.size]).toEqual([1, 1]);
});
