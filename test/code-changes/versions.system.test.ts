/** Records and requests across the versions of a service, without nodes. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { handlers } from '../../src/define/transformers/index.js';
import { E, messagesOf, S, service } from '../../src/index.js';
import { readCodeFile, writeCodeFile } from '../../src/operations/builds/guard/code-file.js';
import { changeFrom, describeCode } from '../../src/operations/builds/guard/loaded-code.js';
import { runtimeAdvice } from '../../src/operations/builds/guard/runtime.js';
import type { AnyService } from '../../src/services/api.js';
import { definitionOf } from '../../src/services/definition.js';
import { explainedRefusal, loggedLine, loggedRequest, replyToWriter } from '../../src/services/logged-request.js';
import { machineOf } from '../../src/services/machine.js';
import { earlierSignatures, foundedAt, withRetired } from '../../src/services/retired.js';
import { endPoint } from '../../src/spec/endpoint.js';

const n = S.int(0, 100);

const v1 = service({
  name: 'sum',
  init: 0,
  requests: {
    add: { args: { plus: n, minus: n }, apply: (sum, { plus, minus }) => [sum + plus - minus, 'ok'] },
    reset: { args: { to: n }, apply: (_, { to }) => [to, 'ok'] },
    get: { returns: S.struct({ sum: S.float }), read: (sum) => ({ sum }) },
  },
});

const v2 = (fee = 0): AnyService =>
  service({
    name: 'sum',
    version: 2,
    init: 0,
    upgrade: { from: v1, migrate: (sum) => sum },
    requests: {
      add: {
        args: { minus: n, plus: n, times: S.optional(n, 1) },
        apply: (sum, { plus, minus, times }) => [sum + times * (plus - minus) - fee, 'ok'],
      },
      reset: { args: { value: S.optional(n, 0) }, apply: (_, { value }) => [value, 'ok'] },
      get: { returns: S.struct({ sum: S.float, fee: n }), read: (sum) => ({ sum, fee }) },
    },
  });

const loaded = (api: AnyService) => describeCode({ machineOf: () => machineOf(api) }, null);

const onHandlers = (fields: { sum: typeof S.float; age: typeof n } = { sum: S.float, age: n }) => {
  const { userCode = {} } = handlers({
    name: 'sum',
    nodes: [2, 2],
    api: v1,
    messages: messagesOf({ copy: fields }),
    init: () => 0,
    onMessage: (_, { sum }) => sum,
    onInput: (before, input, id, { reply, broadcast }) => {
      const [sum, result] = v1.apply(before, input);
      broadcast({ tag: 'copy', sum, age: 0 });
      reply(id, result);
      return sum;
    },
  }).parts;
  const constants = { nodes: ['10.0.0.1:1', '10.0.0.2:1'].map(endPoint), parameters: {} };
  return describeCode(userCode, constants);
};

describe('a request', () => {
  const [old, current] = [definitionOf(v1), definitionOf(v2())];

  it('of an old client is matched by name, or refused', () => {
    expect(loggedRequest(current, 'add 5 2')).toEqual({ tag: 'add', plus: 5, minus: 2, times: 1 });
    expect(() => loggedRequest(current, 'reset 5')).toThrow('reset has no argument "to" in version 2');
    expect(replyToWriter(current, 'get', 'get', { sum: 1, fee: 0 })).toEqual({ sum: 1 });
  });

  it('of a new client keeps its meaning under the old version, or is refused', () => {
    const request = { tag: 'add', plus: 5, minus: 2 };
    expect(loggedRequest(old, loggedLine(current, request))).toEqual(request);
    for (const newer of [{ ...request, times: 3 }, { tag: 'get' }]) {
      const line = loggedLine(current, newer);
      expect(loggedRequest(current, line)).toEqual(newer);
      const refused = E.tryCatch(
        () => loggedRequest(old, line),
        (error) => explainedRefusal(current, line, (error as Error).message),
      );
      expect(refused).toEqual(E.left(expect.stringContaining('needs version 2 of sum')));
    }
  });

  it("leaves a service's own refusal as it is, even if it resembles that of an old version", () => {
    const own = 'the backend has no request "get@2": try another';
    expect(explainedRefusal(current, loggedLine(current, { tag: 'get' }), own)).toBe(own);
  });

  it('keeps an explicit argument that equals its default', () => {
    expect(loggedLine(current, { tag: 'add', plus: 5, minus: 2, times: 1 })).toContain('"times":1');
  });

  it('keeps its meaning after the first version is retired', () => {
    const alone = { ...current, previous: undefined };
    const revived = withRetired(alone, earlierSignatures(current));
    const request = { tag: 'add', plus: 5, minus: 2 };
    for (const client of [old, current, foundedAt(alone, 1)])
      expect(loggedRequest(revived, loggedLine(client, request))).toEqual({ ...request, times: 1 });
    expect(replyToWriter(revived, 'get', 'get', { sum: 1, fee: 0 })).toEqual({ sum: 1 });
  });

  it('of a retired version may have every type', () => {
    const item = S.struct({ id: S.nullable(S.nat), kind: S.optional(S.literal('a', 'b'), 'b'), on: S.boolean });
    const args = {
      items: S.list(item, 3),
      at: S.endPoint,
      either: S.union(S.float, S.text(4)),
      raw: S.optional(S.bytes(4), Uint8Array.of(7)),
      note: S.optional(S.text(4)),
    };
    const from = service({ name: 'a', init: 0, requests: { put: { args, apply: (s) => [s, 'ok'] } } });
    const next = definitionOf(service({ name: 'a', init: 0, upgrade: { from, keep: ['put'] }, requests: {} }));
    const revived = withRetired({ ...next, previous: undefined }, earlierSignatures(next));
    const line = loggedLine(next, { tag: 'put', items: [{ id: null, on: true }], at: '10.0.0.1:1', either: '1.5' });
    expect(loggedRequest(revived, line)).toEqual(loggedRequest(next, line));
    expect(earlierSignatures(revived)).toBe(earlierSignatures(next));
  });

  it.each(['add@2 null', 'add@2 {', 'add@2 [1]', 'add@1 {}', 'add@3 {}', 'get@2 {"x":1}'])('%s is refused', (line) => {
    expect(() => loggedRequest(current, line)).toThrow(RangeError);
  });
});

it('the advice on a difference names both versions of Node.js', async () => {
  const record = await loaded(v1);
  const adviceAfter = (runtime?: string) => runtimeAdvice({ ...record, runtime });
  expect(adviceAfter('18.1.0')).toContain(`Node.js 18.1.0, and this is Node.js ${process.versions.node}`);
  expect(adviceAfter(undefined)).toContain('If you have changed Node.js');
  expect(adviceAfter(record.runtime)).toBe('');
});

describe('code.json', () => {
  const fixture = (name: string): string => fileURLToPath(new URL(`./version-1/${name}`, import.meta.url));

  it('of format version 1 still matches its code, and shows a moved field', async () => {
    const [ofService, ofHandlers] = ['service', 'handlers'].map((name) => readCodeFile(fixture(name)).right);
    expect(changeFrom(ofService, await loaded(v2()), 'Move')).toBeUndefined();
    expect(changeFrom(ofHandlers, await onHandlers(), 'Move')).toBeUndefined();
    const swapped = await onHandlers({ age: n, sum: S.float });
    expect(changeFrom(ofHandlers, swapped, undefined)?.words).toContain('"sum" of "copy"');
  });

  it('counts as missing if it is damaged, and is refused in a later format', () => {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const [path, record] = [join(directory, 'code.json'), { requests: {}, messages: {}, fingerprints: {} }];
    writeCodeFile(directory, record);
    const text = readFileSync(path, 'utf8');
    const read = [text, text.slice(9), text.replace('messages', 'massages'), text.replace(':1,', ':2,')].map(
      (content) => {
        writeFileSync(path, content);
        return E.toUnion(readCodeFile(directory));
      },
    );
    expect(read).toEqual([record, undefined, undefined, expect.stringContaining('format version 2')]);
  });
});
