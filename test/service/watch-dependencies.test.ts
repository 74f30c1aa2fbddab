/** A leader skips a watched read only if its reply cannot have changed. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { OrderedMap, PersistentMap, S, service } from '../../src/index.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { watchedIn } from '../../src/replication/watched.js';

const key = S.text(8);
const returns = S.text(1000);
const shown = (read: (state, key: string) => unknown) => ({
  args: { key },
  returns,
  read: (state, args) => JSON.stringify(read(state, args.key) ?? null),
});

const reads = {
  entry: shown(({ byId }, key) => byId.get(key)),
  presence: shown(({ byId }, key) => byId.has(key)),
  size: shown(({ byId }) => byId.size),
  walk: shown(({ sorted }, key) => [...sorted.entriesFrom(key)]),
  chain: shown(({ byId, sorted }, key) => sorted.get(byId.get(key)?.to ?? '')),
  many: shown(({ byId }) => [...'tsrqponmlkjihgfedcba'].map((key) => byId.get(key))),
  field: shown(({ flags }, key) => flags[key]),
  names: shown(({ flags }) => Object.keys(flags)),
  list: shown(({ log }, key) => log.includes(key)),
  identity: shown(({ flags, saved }) => flags === saved),
};

const write = (change: (state, key: string, to: string) => object) => ({
  args: { key, to: key },
  apply: (state, { key, to }) => [{ ...state, ...change(state, key, to), writes: state.writes + 1 }, 'ok'],
});

const writes = {
  put: write(({ byId }, key, to) => ({ byId: byId.set(key, { to }) })),
  remove: write(({ byId }, key) => ({ byId: byId.delete(key) })),
  sort: write(({ sorted }, key, to) => ({ sorted: sorted.set(key, to) })),
  flag: write(({ flags }, key, to) => ({ flags: { ...flags, [key]: to } })),
  unflag: write(({ flags: { ...flags } }, key) => ({ flags: delete flags[key] && flags })),
  note: write(({ log }, key) => ({ log: [...log, key].slice(-2) })),
};

const flags = {};
const init = { byId: PersistentMap.empty(), sorted: OrderedMap.empty(), flags, saved: flags, log: [], writes: 0 };
const app = serviceApplication(service({ name: 'all', init, requests: { ...reads, ...writes } }));

const after = (state: unknown, line: string): unknown => app.apply(state, Buffer.from(line), 0).state;

const watch = (state: unknown, line: string) => {
  const machine = { app: state, time: 0, membership: {} };
  const { read, dependenciesOf } = watchedIn({ constants: { configuration: { app } }, executor: { machine } });
  const reply = read(Buffer.from(line));
  return { reply: Buffer.from(reply).toString(), holds: dependenciesOf?.(Buffer.from(line), reply) };
};

test('a read of one entry outlasts writes to other entries and fields', () => {
  const state = after(app.initial, 'put a b');
  const { holds } = watch(state, 'entry a');
  const lines = ['put b b', 'flag a a', 'put a c', 'remove a a'];
  expect(lines.map((line) => holds?.(after(state, line)))).toEqual([true, true, false, false]);
});

test('a read that can tell its view from the state runs after every write', () => {
  expect(watch(app.initial, 'identity a')).toEqual({ reply: '"true"', holds: undefined });
});

test('a read whose dependencies hold has the same reply', () => {
  const aKey = fc.constantFrom('a', 'b', 'c');
  const lineOf = (tags: object, count: number) =>
    fc.tuple(fc.constantFrom(...Object.keys(tags)), ...Array(count).fill(aKey)).map((words) => words.join(' '));
  const someWrites = fc.array(lineOf(writes, 2), { maxLength: 6 });
  const property = fc.property(someWrites, lineOf(reads, 1), someWrites, (earlier, line, later) => {
    const state = earlier.reduce(after, app.initial);
    const { reply, holds } = watch(state, line);
    const next = later.reduce(after, state);
    return holds?.(next) !== true || watch(next, line).reply === reply;
  });
  return fc.assert(property, { seed: 1, numRuns: 1000 });
});
