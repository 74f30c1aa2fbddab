/** Steps that a node could not recover are refused at their first execution, however the system is written. */

import nodeCrypto from 'node:crypto';
import { describe, expect, it, vi } from 'vitest';
import { Watchdog } from '../../src/checks/simulator/watchdog.js';
import { handlerProtocol } from '../../src/define/transformers/handlers/protocol.js';
import { stateMachineParts } from '../../src/define/transformers/state-machine/parts.js';
import { actionsOf, protocolOf, uncheckedProtocolOf } from '../../src/protocol/actions.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { declareStoredForm } from '../../src/protocol/purity/initial-state.js';
import { runInMemory } from '../../src/protocol/purity/pure.js';
import { asReloaded } from '../../src/protocol/purity/reloaded.js';
import { fromPlain, toPlain } from '../../src/protocol/values/plain.js';
import { underOtherClock } from '../../src/refinement/host/other-clock.js';
import { heldToContract } from '../../src/replication/shared/contract.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';

const me = endPoint('127.0.0.1:1');

const initial = () => ({
  n: 0,
  list: [2, 1],
  bytes: new Uint8Array(1),
  table: PersistentMap.of<string, { value: unknown }>([['a', { value: 0 }]]),
});

type State = ReturnType<typeof initial>;
type Change = (state: State) => State;

const machineOf = (change: Change) => ({
  name: 'sample',
  initial: initial(),
  apply: (state: unknown) => ({ state: change(state as State), reply: new Uint8Array() }),
});

const tableOf = (change: Change) => ({
  act: actionsOf<State, { tag: 'none' }>().when((state) => ({ state: change(state), sends: [] })),
});

const stateIn = <S>(next: O.Option<{ readonly state: S }>): S => (next as O.Some<{ state: S }>).value.state;

const inputOf = <In>(input: In) => ({
  tag: 'input',
  timeMs: 0,
  packet: { source: me, target: me, message: { tag: 'input', seqno: 1, input } as const },
});

const members = { nodes: [me], parameters: {} };

/** Each way to write a step, with the name that messages give it. */
const forms: readonly (readonly [string, string, (change: Change) => Change])[] = [
  [
    'a protocol',
    'the action act',
    (change) => (state) => stateIn(protocolOf('p', initial, tableOf(change)).step(state, { tag: 'act' })),
  ],
  [
    'handlers',
    'onInput',
    (change) => (state) => {
      const { init, step } = handlerProtocol('p', [], { init: initial, onInput: change });
      return stateIn(step({ ...init(members, me), state }, inputOf(0))).state;
    },
  ],
  [
    'a state machine',
    'apply',
    (change) => (state) =>
      stateMachineParts<State, never>('raft', machineOf(change), () => undefined).machine.apply(
        state,
        new Uint8Array(),
        0,
      ).state,
  ],
  [
    'an application',
    'apply',
    (change) => (state) =>
      heldToContract({ ...machineOf(change), piece: () => undefined, join: E.right }).apply(state, new Uint8Array(), 0)
        .state as State,
  ],
];

const storing =
  (make: (state: State) => unknown): Change =>
  (state) => ({ ...state, table: state.table.set('a', { value: make(state) }) });

let counter = 0;

const circular = (): unknown => {
  const ring: unknown[] = [];
  ring.push(ring, ring);
  return ring;
};

const mistakes: readonly (readonly [string, (state: State) => unknown])[] = [
  [', state.table.a.value is a Map', () => new Map()],
  ['value[1].inner is a Set', () => Object.freeze([0, Object.freeze({ inner: new Set() })])],
  ['is an Instant', () => Temporal.Instant.fromEpochMilliseconds(5)],
  ['is a Date', () => new Date(5)],
  ['is an Account', () => new (class Account {})()],
  ['is a Float64Array', () => new Float64Array(1)],
  ['is a function', () => () => 1],
  ['is a symbol', () => Symbol.iterator],
  ['has a symbol as a key', () => ({ [Symbol.iterator]: 1 })],
  ['must not be asynchronous', async () => 1],
  ['is circular', circular],
  ['Date.now()', () => Date.now() > Date.UTC(2100, 0)],
  ['new Date()', () => new Date().getUTCDay()],
  ['Date()', () => Date()],
  ['performance.now()', () => performance.now() > 1000],
  ['process.hrtime()', () => process.hrtime()[0]],
  ['process.hrtime.bigint()', () => process.hrtime.bigint()],
  ['process.uptime()', () => Math.floor(process.uptime() / 3600)],
  ['Temporal.Now.instant()', () => Temporal.Now.instant().epochMilliseconds > Date.UTC(2100, 0)],
  ['Temporal.Now.zonedDateTimeISO()', () => Temporal.Now.zonedDateTimeISO('Asia/Tokyo').year],
  ['Temporal.Now.plainDateTimeISO()', () => Temporal.Now.plainDateTimeISO().month],
  ['Temporal.Now.plainDateISO()', () => Temporal.Now.plainDateISO().dayOfWeek],
  ['Temporal.Now.plainTimeISO()', () => Temporal.Now.plainTimeISO('UTC').minute],
  ['Math.random()', () => Math.random() < 1e-6],
  ['Math.random()', () => Math.floor(Math.random() * 6) === 3],
  ['crypto.randomUUID()', () => crypto.randomUUID()],
  ['crypto.randomUUIDv7()', () => nodeCrypto.randomUUIDv7().slice(0, 4)],
  ['crypto.getRandomValues()', () => crypto.getRandomValues(new Uint8Array(1))[0] === 0],
  ['crypto.randomInt()', () => nodeCrypto.randomInt(1, 7) === 3],
  ['crypto.randomBytes()', () => nodeCrypto.randomBytes(256)],
  ['different results at state.table.a.value', () => counter++],
  ['Keep counters', () => counter++ + 0 * Date.now()],
];

const writes: typeof mistakes = [
  ["property 'n'", (state) => state.n++],
  ['in place', ({ list }) => list.push(1)],
  ['in place', ({ list }) => list.sort()],
  ['in place', ({ list }) => list.pop()],
  ["property 'value'", ({ table }) => Object.assign(table.get('a') ?? {}, { value: 1 })],
  ['wrote to a Uint8Array', ({ bytes }) => bytes.fill(1)],
  ['wrote to a Uint8Array', ({ bytes }) => bytes.setFromHex('ff')],
];

const inChecker = (step: () => unknown) => (): unknown =>
  new Watchdog({ stepMsMax: Infinity }).watch({ next: () => ({ done: true, value: void step() }) });

describe.each(forms)('a step of %s', (_, name, checked) => {
  it.each(mistakes)('is refused with the words "%s"', (words, make) => {
    const step = (): State => checked(storing(make))(initial());
    expect(step).toThrow(words);
    expect(() => underOtherClock(step)).toThrow(name);
  });

  it.each(writes)('that writes to its state is reported by the checkers with the words "%s"', (words, make) => {
    const step = inChecker(() => checked(storing(make))(initial()));
    expect(step).toThrow(words);
    expect(step).toThrow(name);
  });

  it('may log random IDs, and leaves real random bytes in its buffers', () => {
    const [log, buffer, pool] = [[] as unknown[], new Uint8Array(16), new Uint8Array(256)];
    let instance: string | undefined;
    const logs = [
      () => [crypto.randomUUID(), crypto.getRandomValues(buffer), nodeCrypto.randomInt(9), Math.random()],
      () => (instance ??= crypto.randomUUID()),
      () => pool.some(Boolean) || nodeCrypto.randomFillSync(pool),
    ];
    for (const entry of logs)
      expect(checked(storing(() => log.push(entry()) > 0))(initial()).table.get('a')).toEqual({ value: true });
    expect(new Set(buffer).size).toBeGreaterThan(1);
  });

  it.each([() => crypto.randomUUID(), () => nodeCrypto.randomBytes(8).toString('hex')])(
    'is refused if it stores a random value that its module keeps (%#)',
    (draw) => {
      let kept: string | undefined;
      expect(() => checked(storing(() => (kept ??= draw())))(initial())).toThrow('depends on crypto');
    },
  );

  it('may read the clock if its result does not depend on it, and leaves the real one in place', () => {
    const before = [Date, Math.random, performance.now];
    const log: unknown[] = [];
    const next = checked(storing(() => log.push(new Date(), Math.random()) && new Date(5).getTime()))(initial());
    expect(next.table.get('a')).toEqual({ value: 5 });
    expect([Date, Math.random, performance.now]).toEqual(before);
  });

  it('cannot nest its state deeper than a checkpoint can be read', () => {
    const step = checked(storing(({ table }) => table.get('a')));
    let state = initial();
    expect(() => {
      for (let i = 0; i < 200; i++) state = step(state);
    }).toThrow('levels deep');
    expect(E.isRight(fromPlain(toPlain(state)))).toBe(true);
  });

  it('does not visit the entries that it leaves alone', () => {
    let visits = 0;
    const counted = () => Object.defineProperty({ value: 0 }, 'value', { get: () => 0 * visits++ });
    const table = PersistentMap.of(Array.from({ length: 2000 }, (_, i) => [`${i}`, counted()] as const));
    const step = checked(storing(() => 1));
    const state = step({ ...initial(), table });
    visits = 0;
    step(state);
    expect(visits).toBeLessThan(64);
  });
});

describe.each(forms.slice(0, -1))('on a node, a step of %s that writes to its state', (form, __, checked) => {
  it.each(writes)('has its effect once, and leaves the earlier state intact (%#)', (_, make) => {
    const [change, before] = [storing(make), initial()];
    const step = checked(change);
    expect(toPlain(step(step(before)))).toEqual(toPlain(change(change(initial()))));
    expect(toPlain(before)).toEqual(toPlain(initial()));
  });

  it('shares the parts that it leaves alone', () => {
    const before = asReloaded(initial());
    const after = checked((state) => Object.assign(state, { n: 1 }))(before);
    for (const part of ['list', 'bytes', 'table'] as const) expect(after[part]).toBe(before[part]);
  });

  it('counts once in large bytes, and is refused if a write could take effect twice', () => {
    const count = ({ bytes }: State): unknown => [0, bytes.length - 1].map((i) => bytes.set([Number(bytes[i]) + 1], i));
    const step = (length: number): State => checked(storing(count))({ ...initial(), bytes: new Uint8Array(length) });
    expect(step(100_000).bytes.at(-1)).toBe(1);
    // Only a protocol gets here with the search for hidden writes, which finds the write before it is made.
    if (form === 'a protocol') expect(step(2 ** 21).bytes.at(-1)).toBe(1);
    else expect(() => step(2 ** 21)).toThrow('too large');
  });

  it('is still refused if it is not deterministic or cannot be stored', () => {
    let kept: string | undefined;
    const step = (make: () => unknown) => () => checked(storing((state) => [make(), state.n++]))(initial());
    expect(step(() => Date.now())).toThrow('Date.now()');
    expect(step(() => (kept ??= crypto.randomUUID()))).toThrow('randomUUID');
    expect(step(() => new Map())).toThrow('is a Map');
  });
});

it('keeps the write of an action that catches errors, and warns once', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const careful = actionsOf<State, { tag: 'none' }>().when((state) => {
    try {
      state.n++;
      return { state, sends: [] };
    } catch {
      return undefined;
    }
  });
  const step = (state: State): State => stateIn(protocolOf('p', initial, { careful }).step(state, { tag: 'careful' }));
  expect(step(step(initial())).n).toBe(2);
  expect(warn.mock.calls).toEqual([
    [expect.stringContaining('the action careful modifies'), 'Warning', 'IRONKEEL_IN_PLACE'],
  ]);
  warn.mockRestore();
  expect(inChecker(() => step(initial()))).toThrow('in place');
});

it('runs the catch block around a write if IRONKEEL_CAUGHT_WRITES is "refuse"', ({ onTestFinished }) => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const guarded = actionsOf<State, { tag: 'none' }>().when((state) => {
    try {
      state.n++;
      return { state, sends: [] };
    } catch {
      return { state: { ...state, n: -1 }, sends: [] };
    }
  });
  const step = (): State => stateIn(protocolOf('p', initial, { guarded }).step(initial(), { tag: 'guarded' }));
  vi.stubEnv('IRONKEEL_CAUGHT_WRITES', 'refuse');
  expect(step().n).toBe(-1);
  vi.stubEnv('IRONKEEL_CAUGHT_WRITES', 'no');
  expect(step).toThrow('must be "keep" or "refuse"');
});

it('keeps refusing a random value that an earlier call left in the module', () => {
  let kept: string | undefined;
  const { step } = protocolOf('p', initial, tableOf(storing(() => (kept ??= crypto.randomUUID()))));
  for (let i = 0; i < 2; i++) expect(() => step(initial(), { tag: 'act' })).toThrow('randomUUID');
});

it('gives a handler that changes its input or its list of nodes a copy', () => {
  const { init, step } = handlerProtocol('p', [], {
    init: ({ nodes }) => (nodes as unknown[]).push(me),
    onInput: (_, input: number[]) => input.pop(),
  });
  const input = [1, 7];
  inChecker(() => expect(stateIn(step(init(members, me), inputOf(input))).state).toBe(7))();
  expect([input, members.nodes, init(members, me).state]).toEqual([[1, 7], [me], 2]);
});

it('refuses an initial state that is random or cannot be stored, but allows anything in a fixed field', () => {
  expect(() => protocolOf('p', () => Math.random(), {}).init(null, me)).toThrow('init is not deterministic');
  const { init } = protocolOf('p', () => ({ index: new Map(), n: 0 }), {});
  declareStoredForm(init, ({ n }) => ({ n }));
  expect(init(null, me).n).toBe(0);
  declareStoredForm(init, (state) => state);
  expect(() => init(null, me)).toThrow('after init, state.index is a Map');
  const machine = { ...machineOf((state) => state), initial: new Set() };
  const { apply } = stateMachineParts<unknown, never>('raft', machine, () => undefined).machine;
  expect(() => apply(machine.initial, new Uint8Array(), 0)).toThrow('state is a Set');
});

it('leaves a node without a data directory alone', async () => {
  const step = () => protocolOf('p', initial, tableOf(storing(() => new Map()))).step(initial(), { tag: 'act' });
  expect(O.isSome(await runInMemory(async () => step()))).toBe(true);
  expect(step).toThrow('is a Map');
});

it('runs an unchecked action once', () => {
  let runs = 0;
  uncheckedProtocolOf('p', initial, tableOf(storing(() => runs++))).step(initial(), { tag: 'act' });
  expect(runs).toBe(1);
});

it('stores the holes of an array as undefined', () => {
  expect(fromPlain(JSON.parse(JSON.stringify(toPlain(new Array(1)))))).toEqual(E.right([undefined]));
});
