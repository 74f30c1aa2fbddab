/** Writes in place that throw no error: those of a library outside strict mode, and those to large or distant bytes. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { handlers } from '../../src/define/transformers/index.js';
import { stateMachineParts } from '../../src/define/transformers/state-machine/parts.js';
import { messagesOf, PersistentMap, service } from '../../src/index.js';
import { actionsOf, protocolOf } from '../../src/protocol/actions.js';
import { replayAsWritten } from '../../src/protocol/purity/caught-writes.js';
import { hiddenWriteOf } from '../../src/protocol/purity/hidden-writes.js';
import { inMode } from '../../src/protocol/purity/mode.js';
import { forgetUserCode, noteUserCode } from '../../src/protocol/purity/user-code.js';
import { withResultHistory } from '../../src/replication/confirmed-application.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { historyCommand } from '../../src/replication/service/history.js';
import { heldToContract } from '../../src/replication/shared/contract.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';

/** As lodash's `set`. A function made from text is outside strict mode. */
const set = new Function('object', 'key', 'value', 'object[key] = value; return object;');

const me = endPoint('10.0.0.1:7000');
const place = { nodes: [me], parameters: {} };
const text = (line: string) => new TextEncoder().encode(line);

const initial = () => ({
  n: 0,
  pages: PersistentMap.of(Array.from({ length: 200 }, (_, i) => [i, { n: 0, bytes: new Uint8Array(200) }] as const)),
  bits: new Uint8Array(2 ** 21),
});
type State = ReturnType<typeof initial>;

/** Each changes one number in place, and reads it. */
const writes = {
  "a library's write": [(s: State) => set(s, 'n', s.n + 1), (s: State) => s.n],
  "a library's write in a map": [
    (s: State) => set(s.pages.get(150), 'n', s.pages.get(150).n + 1),
    (s: State) => s.pages.get(150).n,
  ],
  'a write at the end of large bytes': [(s: State) => s.bits[2 ** 21 - 1]++, (s: State) => s.bits[2 ** 21 - 1]],
  'a write to bytes in a map': [(s: State) => s.pages.get(150).bytes[0]++, (s: State) => s.pages.get(150).bytes[0]],
};

const api = service({ name: 'count', init: 0, requests: { add: { apply: (n: number) => [n + 1, 'ok'] } } });

const stepped = (protocol, state, tag: string, message: object) => {
  const step = { tag, packet: { source: me, target: me, message }, timeMs: 0 };
  return O.toUndefined(protocol.step(state, step));
};

const handling = (onMessage, more = {}) =>
  handlers({ name: 'h', nodes: [1, 1], messages: messagesOf({ go: {} }), init: initial, onMessage, ...more }).parts
    .protocol;

const withApi = { api, onInput: (s: State) => s };

const afterMessage = (protocol, usage?: object) =>
  stepped(protocol, { ...protocol.init(place, me), ...(usage && { usage }) }, 'message', { tag: 'go' }).state.state;

const confirmedApplication = (change: (s: State) => unknown) => {
  const apply = (state: State) => ({ state: change(state), reply: text('ok') });
  const application = withResultHistory(heldToContract({ name: 'a', initial: initial(), apply } as never));
  const confirmed = application.command(application.initial, historyCommand(true), 0);
  return () => application.restoredService(application.apply(confirmed, text(''), 0).state).right;
};

beforeEach(() => {
  noteUserCode({ commonJs: 'library.cjs' });
  vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
});
afterEach(() => {
  forgetUserCode();
  vi.restoreAllMocks();
});

describe.each(Object.entries(writes))('%s', (name, [write, read]) => {
  const change = (s: State) => {
    write(s);
    return s;
  };

  it('takes effect once in a handler', () => {
    expect(read(afterMessage(handling(change)))).toBe(1);
    expect(read(afterMessage(handling(change, withApi)))).toBe(1);
    expect(read(afterMessage(handling(change, withApi), { version: 5 }))).toBe(1);
  });

  it('takes effect once in a handler that also writes in strict mode, or executes a request', () => {
    const strict = (s: State) => Object.assign(change(s), { isSeen: true });
    expect(read(afterMessage(handling(strict, withApi), { version: 5 }))).toBe(1);
    const holding = service({ name: 'hold', init: initial(), requests: { keep: { apply: (s) => [{ ...s }, 'ok'] } } });
    const executing = (s: State) => change(holding.apply(s, { tag: 'keep' })[0]);
    expect(read(afterMessage(handling(executing, withApi), { version: 5 }))).toBe(1);
  });

  it('takes effect once in an action', () => {
    const go = actionsOf<State, { tag: 'go' }>().on('go', (s) => ({ state: change(s), sends: [] }));
    const protocol = protocolOf('p', initial, { go });
    expect(read(stepped(protocol, protocol.init(place, me), 'go', { tag: 'go' }).state)).toBe(1);
  });

  it('takes effect once in a state machine', () => {
    const given = { name: 'm', initial: initial(), apply: (s: State) => ({ state: change(s), reply: text('ok') }) };
    const { serviceLimits } = stateMachineParts('raft', given, () => undefined).machine;
    expect([read(serviceLimits.apply({}, given.initial, text(''), 0).state), read(given.initial)]).toEqual([1, 0]);
  });

  it('takes effect once in an application over bytes, or stops its node', () => {
    if (name.includes('library')) expect(read(confirmedApplication(change)())).toBe(1);
    else expect(confirmedApplication(change)).toThrow('in place');
  });

  it("fails a service's request, and changes nothing", () => {
    const init = initial();
    const writing = service({ name: 's', init, requests: { go: { apply: (s) => [change(s), 'ok'] } } });
    const { serviceLimits } = stateMachineParts('raft', writing, () => undefined).machine;
    const { state, reply } = serviceLimits.apply({ version: 5 }, init, text('go'), 0);
    expect([read(state), Buffer.from(reply).toString()]).toEqual([0, expect.stringContaining('in place')]);
  });
});

it('on an engine, a write to bytes fails its request from protocol version 8 on', () => {
  const [write, read] = writes['a write to bytes in a map'];
  const replyUnder = (version: number) => {
    const init = initial();
    const apply = (s: State) => [s, write(s) < 0 ? 'no' : 'ok'];
    const application = serviceApplication(service({ name: 's', init, requests: { go: { apply } } } as never));
    const { reply } = application.apply(application.upgraded(application.initial, version), text('go'), 0);
    return [Buffer.from(reply).toString(), read(init) > 0];
  };
  expect([replyUnder(7), replyUnder(8)]).toEqual([
    ['"ok"', true],
    [expect.stringContaining('in place'), false],
  ]);
});

it('the extra run of a handler has no effects, and draws the same random numbers', () => {
  const sending = (s: State, _, __, { send, random }) => {
    send(me, { tag: 'go' });
    return set(s, 'n', random(1, 1e9));
  };
  const copying = (s: State, _, __, { random }) => ({ ...s, n: random(1, 1e9) });
  const protocol = handling(sending);
  const { state, sends } = stepped(protocol, protocol.init(place, me), 'message', { tag: 'go' });
  expect([state.state.n, sends.length]).toEqual([afterMessage(handling(copying)).n, 1]);
});

it("a log that lost a library's write replays as it was written", () => {
  const change = (s: State) => set(s, 'n', 1);
  expect(afterMessage(handling(change, withApi), { version: 4 }).n).toBe(0);
  const replay = () => (afterMessage(handling(change)).n === 0 ? E.right('equal') : E.left('differs'));
  expect([replayAsWritten(replay), replay()]).toEqual([E.right('equal'), E.left('differs')]);
});

it.each([
  ['a new log', {}, 'ignored'],
  ['a new protocol version', { seeksHiddenWrites: true, reloads: true }, 'ignored'],
  ['a log of release 0.8.0', { ignoresReloads: true }, undefined],
  ['a protocol version of release 0.8.0', { seeksHiddenWrites: true }, undefined],
])('a write through Reflect.set has its verdict under %s', (_, mode, verdict) => {
  forgetUserCode();
  noteUserCode({ indirect: 'system.mjs:1 uses Reflect' });
  const step = (state: object) => [Reflect.set(state, 'n', 1), state];
  expect(inMode(mode, () => hiddenWriteOf([Object.freeze({ n: 0 })], step))).toBe(verdict);
});
