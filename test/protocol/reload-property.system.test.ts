/** No program can tell a service's state from what a checkpoint, a snapshot or a transfer gives back. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it, vi } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';
import { OrderedMap, PersistentMap, service } from '../../src/index.js';
import { readSnapshot, writeSnapshot, writeVerifiable } from '../../src/node/storage/state-file.js';
import { MapValue } from '../../src/protocol/maps/map-value.js';
import { SequenceMap } from '../../src/protocol/maps/sequence-map.js';
import { copied, equalValues } from '../../src/refinement/values/index.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { effectsVersion } from '../../src/replication/shared/requests.js';
import { sized } from '../campaign-size.js';
import { observe } from './observe.js';

/** The last version in which replicas execute requests. encoded-patch.test.ts covers the states of later ones. */
const protocolVersion = effectsVersion - 1;

const directory = mkdtempSync(join(tmpdir(), 'ironkeel-reload-'));
const path = join(directory, 'state');
const disk = { ...systemDisk, sync: () => undefined };
vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
afterAll(() => {
  vi.restoreAllMocks();
  rmSync(directory, { recursive: true });
});

/** Builds a value. `old` lists the objects that the code can reach: the parts of its state, and its constants. */
type Maker = (old: readonly unknown[]) => unknown;

const around = (...sizes: number[]): number[] => sizes.flatMap((size) => [size - 1, size, size + 1]);
const lengths = [0, 1, ...around(32, 64, 256, 512, 1 << 14, 1 << 15, 1 << 16), 1 << 17];
const counts = [0, 1, ...around(16, 32, 64, 256, 1024)];
const starts = ['a', '\uFEFF', '\uD800', '\uDC00', 'é', '€', '😀', '\0', '#', '"', '\n'];
const names = ['__proto__', 'constructor', 'length', 'toJSON', '#bare', '#hole', '#map', '', '0', '7', '-1', 'b', 'a'];
const nan = new Float64Array(BigUint64Array.of(0xfff8000000000001n).buffer)[0];
const numbers = [0, -0, nan, Infinity, -Infinity, 0.1, 5e-324, 1e21, ...around(2 ** 31, 2 ** 32, 2 ** 53, -(2 ** 31))];
const scalars = [...numbers, null, undefined, true, false, 0n, -(2n ** 64n), 10n ** 400n, ...names];

const textOf = (start: string, fill: string, length: number): string => start.padEnd(length, fill).slice(0, length);
const of = fc.constantFrom;
const text = fc.tuple(of(...starts), of(...starts), of(...lengths)).map((parts) => textOf(...parts));
const name = fc.oneof({ arbitrary: of(...names), weight: 4 }, text);
const key = fc.oneof(name, of(0, 1, 31, 32, 2 ** 32, 2 ** 53 - 1));

const filled = (length: number): Uint8Array => new Uint8Array(length).fill(length + 1);
const byteForms = [
  filled,
  (length: number) => Buffer.from(filled(length)),
  (length: number) => filled(length + 3).subarray(2, -1),
  (length: number) => Object.assign(filled(length), { extra: 1 }),
];

const nested = (depth: number, wrap: (inner: unknown) => unknown): unknown =>
  depth === 0 ? 1 : wrap(nested(depth - 1, wrap));

const bare = (fields: object): object => Object.setPrototypeOf({ ...fields }, null);
const sparse = (items: unknown[]): unknown[] => {
  const result = new Array(2 * items.length + 1);
  for (const [i, item] of items.entries()) result[2 * i + 1] = item;
  return result;
};

type Entries = [string, unknown][];
const itemsOf = (entries: Entries): unknown[] => entries.map(([, item]) => item);
const present = (entries: Entries): Entries => entries.map(([at, item]) => [at, item ?? null]);
const containers: ((entries: Entries) => unknown)[] = [
  itemsOf,
  (entries) => sparse(itemsOf(entries)),
  Object.fromEntries,
  (entries) => bare(Object.fromEntries(entries)),
  (entries) => Object.freeze(Object.fromEntries(entries)),
  (entries) => new Proxy(Object.fromEntries(entries), {}),
  (entries) => Object.defineProperty({}, 'got', { get: () => entries[0]?.[1], enumerable: true }),
  (entries) => PersistentMap.of(present(entries)),
  (entries) => present(entries).reduceRight((map, [at, item]) => map.put(at, item), PersistentMap.empty()),
  (entries) => OrderedMap.of(present(entries).map(([at, item]) => [`${at}`, item])),
  (entries) => SequenceMap.of(5, itemsOf(present(entries))),
];
const refused: ((entries: Entries) => unknown)[] = [
  (entries) => Object.assign(itemsOf(entries), { extra: 1 }),
  (entries) => Object.defineProperty(Object.fromEntries(entries), 'extra', { value: 1 }),
  (entries) => Object.assign(PersistentMap.of(present(entries)), { extra: 1 }),
  () => 'ab'.match(/(?<first>a)/),
  (entries) => new Map(entries),
];
const container = fc.oneof({ arbitrary: of(...containers), weight: 30 }, of(...refused));

const { maker } = fc.letrec<{ maker: Maker; leaf: Maker; few: Maker; many: Maker }>((tie) => ({
  maker: fc.oneof({ maxDepth: 3 }, tie('leaf'), tie('few'), tie('few'), tie('many')),
  leaf: fc.oneof(
    fc.oneof(of(...scalars), text).map((value) => () => value),
    fc.tuple(of(...byteForms), of(...lengths)).map(
      ([form, length]) =>
        () =>
          form(length),
    ),
    fc.nat().map((at) => (old) => old[at % old.length]),
  ),
  few: fc.tuple(container, fc.array(fc.tuple(key, tie('maker')), { maxLength: 4 })).map(
    ([make, parts]) =>
      (old) =>
        make(parts.map(([at, part]) => [at as string, part(old)])),
  ),
  many: fc.tuple(container, of(...counts), of(...numbers, 'shared')).map(([make, count, item]) => () => {
    const value = item === 'shared' ? {} : item;
    return make(Array.from({ length: count }, (_, i) => [`k${(i * 7919) % count}`, value]));
  }),
}));

const partsOf = (value: unknown): unknown[] => {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  return value instanceof MapValue ? [...value.values()] : Object.values(value);
};
const objectsIn = (value: unknown): unknown[] =>
  typeof value === 'object' && value !== null ? [value, ...partsOf(value).flatMap(objectsIn)] : [];

/** Changes the container at the end of `route`: adds `part`, or moves its own parts around. */
const edited = (value: unknown, [turn = 0, ...route]: number[], part: unknown): unknown => {
  const inner = (old: unknown): unknown => (route.length > 0 ? edited(old, route, part) : part);
  if (Array.isArray(value)) {
    const at = turn % (value.length + 1);
    if (turn % 5 === 0) return [...value.slice(1), inner(value[0]), value[0]];
    return turn % 5 === 1 ? value.toReversed() : value.toSpliced(at, turn % 2, inner(value[at]));
  }
  const isMap = value instanceof PersistentMap || value instanceof OrderedMap;
  if (!isMap && (partsOf(value).length === 0 || value instanceof MapValue)) return part;
  const entries = isMap ? [...value] : Object.entries(value);
  const [at, old] = entries[turn % entries.length] ?? ['first', 0];
  const [other] = entries[0] ?? [at];
  const changes = [[at, inner(old) ?? -0], ...(turn % 3 === 0 ? [[turn % 2 ? other : 'moved', old]] : [])];
  if (!isMap) return { ...value, ...Object.fromEntries(changes) };
  return changes.reduce((map, [to, item]) => map.delete(to).set(to, item), value);
};

const edit = fc.tuple(fc.array(fc.nat(60), { minLength: 1, maxLength: 3 }), maker);

const fromFile = (write: typeof writeSnapshot) => (app: unknown) => {
  write(disk, path, {}, { app });
  return readSnapshot(disk, path).right.state.app;
};

const transferred = (engine, app: unknown, bytesMax: number): unknown => {
  let received = engine.initial;
  let after = null;
  do {
    const piece = engine.piece(app, after, bytesMax, protocolVersion);
    received = engine.join(received, piece.bytes).right;
    after = piece.next;
  } while (after !== null);
  return received;
};

/** Executes `steps` under `version`. The first `earlier` of them run before the switch. Returns how many succeeded. */
const assertReloads = (
  version: number,
  steps: ((state: unknown, old: unknown[]) => unknown)[],
  earlier = 0,
): number => {
  const constants = [{ none: [] }, PersistentMap.empty(), filled(3)];
  const init = { a: constants[0], b: [constants[0], { n: 1 }], c: PersistentMap.of([['k', { n: 0 }]]) };
  const known = new Set(objectsIn([constants, init]));
  let step = steps[0];
  let seen: unknown;
  let made: unknown;
  const go = (state: unknown) => {
    made = step(state, [...objectsIn(state).slice(0, 50), ...constants, init]);
    return [made, 'ok'];
  };
  const look = (state: unknown) => {
    seen = state;
    return [state, 'ok'];
  };
  const engine = serviceApplication(
    service({ name: 's', init, requests: { go: { apply: go }, look: { apply: look } } }),
  );
  const observed = (app: unknown) => {
    engine.apply(app, Buffer.from('look'), 0);
    return observe(seen, known).join('\n');
  };
  let app = engine.upgraded(engine.initial, 8);
  let accepted = 0;
  for (const [i, next] of steps.entries()) {
    step = next;
    if (i === earlier) app = engine.upgraded(app, version);
    const { state, reply } = engine.apply(app, Buffer.from('go'), 0);
    app = state;
    if (Buffer.from(reply).toString() !== '"ok"') continue;
    expect(equalValues(app.state, made)).toBe(true);
    accepted++;
  }
  app = engine.upgraded(app, version);
  const expected = observed(app);
  const reloads = {
    checkpoint: fromFile(writeSnapshot),
    snapshot: fromFile(writeVerifiable),
    "the host's copy of a checkpoint": (own: unknown) => copied(fromFile(writeSnapshot)(own)),
    "the host's copy of a replayed state": copied,
    transfer: (own: unknown) => transferred(engine, own, 1 << 20),
    'transfer in small pieces': (own: unknown) => transferred(engine, own, 9000),
  };
  for (const [how, reload] of Object.entries(reloads)) expect(observed(reload(app)) === expected, how).toBe(true);
  return accepted;
};

const assertGenerated = async (version: number) => {
  const counted = { steps: 0, accepted: 0 };
  const property = fc.property(fc.array(edit, { minLength: 1, maxLength: 5 }), fc.nat(5), (edits, earlier) => {
    const steps = edits.map(
      ([route, make]) =>
        (state, old) =>
          edited(state, route, make(old)) ?? null,
    );
    counted.steps += steps.length;
    counted.accepted += assertReloads(version, steps, earlier % 2 === 0 ? 0 : earlier);
  });
  await fc.assert(property, { seed: 1, numRuns: sized(120, 5000), endOnFailure: true });
  expect(counted.accepted).toBeGreaterThan(0.8 * counted.steps);
};

it('no program can tell a generated state from its reloaded form', () => assertGenerated(protocolVersion));

it('a program can tell under the protocol version of release 0.8.0', async () => {
  await expect(assertGenerated(8)).rejects.toThrow('Property failed');
});

it.each(starts.slice(0, sized(3, starts.length)))('text that starts with %j returns at each length', (start) => {
  const texts = lengths.map((length) => textOf(start, 'x', length));
  const entries = texts.map((one): [string, string] => [one, one]);
  const state = {
    map: PersistentMap.of(entries),
    ordered: OrderedMap.of(entries),
    fields: Object.fromEntries(entries),
  };
  expect(assertReloads(protocolVersion, [() => state])).toBe(1);
});

it('each container returns at each size, and at the greatest depth', () => {
  for (const make of containers) {
    const all = counts.map((count) => make(Array.from({ length: count }, (_, i) => [`${count - i}`, i])));
    const deep = (depth: number) => () => nested(depth, (inner) => make([['k', inner]]));
    expect([[() => all], [deep(180)], [deep(181)]].map((steps) => assertReloads(protocolVersion, steps))).toEqual([
      1, 1, 0,
    ]);
  }
});
