/** Protocol versions 3 and 4 of services without an engine: ignored writes, and the trial for the quota. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { machineLimits } from '../../src/define/transformers/state-machine/limits.js';
import { describeCode } from '../../src/operations/builds/guard/loaded-code.js';
import { forgetUserCode } from '../../src/protocol/purity/user-code.js';
import { definitionOf } from '../../src/services/definition.js';
import { machineOf } from '../../src/services/machine.js';
import { importModule } from '../../src/services/modules/modules.js';
import { versionSource } from '../../src/spec/version-source.js';

afterAll(() => forgetUserCode());

const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
afterAll(() => rmSync(directory, { recursive: true }));
const [file, seen] = [join(directory, 'notes.mjs'), join(directory, 'seen')];
mkdirSync(join(directory, 'node_modules/set'), { recursive: true });
writeFileSync(join(directory, 'node_modules/set/index.js'), 'module.exports = function (o) { o.n = 5; return o; };');
writeFileSync(
  file,
  `import { appendFileSync } from 'node:fs'; import set from 'set';
import { messagesOf, S, service } from 'ironkeel'; import { handlers } from 'ironkeel/transformers';
export const api = service({ name: 'notes', init: { n: 0 }, requests: {
  set: { apply: (s) => [set(s), 'ok'] },
  peek: { returns: S.nat, read: (s) => (set(s), 7) },
  default: { apply: (s, args) => (set(args), [s, 'ok']) },
  direct: { apply: (s) => [s, 'ok'] },
  note: { apply: (s) => (appendFileSync(${JSON.stringify(seen)}, 'ran'), [{ ...s, text: 'more' }, 'ok']) } } });
export default handlers({ name: 'notes', nodes: [2, 2], api, sendTo: 'first node', init: () => api.init,
  messages: messagesOf({ run: { input: api.request, client: S.text(30) } }),
  onInput: (s, input, id, { reply, broadcast }) =>
    input.tag === 'default' ? (set(input), reply(id, 'ok'), s) :
    input.tag === 'peek' ? (reply(id, set(input).n ?? 0), s) :
    input.tag === 'direct' ? (reply(id, 'ok'), set(s)) : (broadcast({ tag: 'run', input, client: id.client }), s),
  onMessage: (s, { input, client }, _, { reply }) => (reply({ client, seqno: 1 }, api.apply(s, input)[1]), s) });`,
);
const { api, default: system } = (await importModule(file)).right;
const {
  protocol,
  versions: { switchover },
  userCode,
} = system.parts;
const [me, peer, client] = [1, 2, 3].map((i) => `127.0.0.1:${i}`);
const constants = { nodes: [me, peer], parameters: {} };

/** The reply to `message`, on a node at this version whose quota is used up. */
const replyAt = (version: number, action: string, source: string, message: object): string => {
  const step = (s, tag, from, m) =>
    protocol.step(s, { tag, packet: { source: from, target: me, message: m }, timeMs: 0 }).value;
  const inputs = [switchover.message(2), switchover.message(version), switchover.quota.message(4)];
  const state = inputs.reduce((s, m) => step(s, 'replyAgain', versionSource, m).state, protocol.init(constants, me));
  expect(switchover.active(state)).toBe(version);
  return step(state, action, source, message).sends[0].message.output;
};

const inPlace = expect.stringContaining('in place');
const byVersion = ['"ok"', inPlace, inPlace];

it.each([
  ['input', client, { tag: 'input', seqno: 1, input: { tag: 'direct' } }],
  ['message', peer, { tag: 'run', client, input: { tag: 'set' } }],
])('an ignored write in the step "%s" fails its request from version 3 on', (...packet) => {
  expect([2, 3, 4].map((version) => replyAt(version, ...packet))).toEqual(byVersion);
});

it('an ignored write that passed its trial fails on a state machine from version 3 on', () => {
  const { apply, configured } = machineLimits(definitionOf(api), machineOf(api));
  const usages = [2, 3, 4].map((version) => configured(undefined, api.init, switchover.message(version).seqno));
  expect(usages.map((usage) => `${Buffer.from(apply(usage, api.init, Buffer.from('set'), 0).reply)}`)).toEqual(
    byVersion,
  );
});

it('an ignored write that changes no result fails only under version 3', () => {
  const direct = (tag: string) => (version: number) =>
    replyAt(version, 'input', client, { tag: 'input', seqno: 1, input: { tag } });
  expect([2, 3, 4].map(direct('default'))).toEqual(['"ok"', inPlace, '"ok"']);
  expect([2, 3, 4].map(direct('peek'))).toEqual(['0', inPlace, inPlace]);
  const { apply, configured, screen } = machineLimits(definitionOf(api), machineOf(api));
  const body = Buffer.from('peek');
  const replyUnder = (...versions: number[]): string => {
    const usage = versions.reduce(
      (now, version) => configured(now, api.init, switchover.message(version).seqno),
      undefined,
    );
    return `${Buffer.from(apply(usage, api.init, body, 0).reply)}`;
  };
  // A late copy of an earlier switch must not undo a later one.
  expect([replyUnder(2), replyUnder(3), replyUnder(3, 4), replyUnder(4, 3, 2)]).toEqual(['7', inPlace, '7', '7']);
  expect(screen(api.init, { source: client, target: me, message: { tag: 'request', seqno: 1, body } })).toBeUndefined();
});

it('the trial for the quota reaches no file from version 3 on', async () => {
  await describeCode(userCode, constants);
  const reachesFile = (version: number): boolean => {
    writeFileSync(seen, '');
    expect(replyAt(version, 'input', client, { tag: 'input', seqno: 1, input: { tag: 'note' } })).toContain('OOM');
    return readFileSync(seen, 'utf8') !== '';
  };
  expect([2, 3].map(reachesFile)).toEqual([true, false]);
});
