/** A Buffer in a user's state, which a checkpoint turns into a plain Uint8Array. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { OrderedMap, PersistentMap } from '../../src/index.js';
import { changeDigest } from '../../src/node/storage/change-digest.js';
import { differenceDigest } from '../../src/protocol/maps/difference-digest.js';
import {
  acceptsHiddenWrite,
  ignoringHiddenWrites,
  replayAsWrittenEarlier,
} from '../../src/protocol/purity/caught-writes.js';
import { declareStoredForm, fixedFieldsOf } from '../../src/protocol/purity/initial-state.js';
import { plainState, withPlainBytes } from '../../src/protocol/purity/plain-bytes.js';
import { fromPlain, toPlain } from '../../src/protocol/values/plain.js';
import { E } from '../../src/spec/prelude.js';
import { formsOf } from './user-code.js';

const hi = (): Uint8Array => Buffer.from('hi');

const initial = () => ({
  seen: '',
  first: hi(),
  list: [] as Uint8Array[],
  map: PersistentMap.empty<number, { bytes: Uint8Array }>(),
  ordered: OrderedMap.empty<Uint8Array>(),
});
type State = ReturnType<typeof initial>;

/** Reads the text of all bytes, and stores a new Buffer in each place. */
const change = (s: State): State => ({
  ...s,
  seen: [s.first, ...s.list, ...[...s.map.values()].map(({ bytes }) => bytes), ...s.ordered.values()].join(' '),
  list: [...s.list, hi()],
  map: s.map.set(s.map.size, { bytes: hi() }),
  ordered: s.ordered.set(`${s.ordered.size}`, hi()),
});

const recovered = <S>(state: S): S => E.getOrElse<string, unknown>(String)(fromPlain(toPlain(state))) as S;

beforeEach(() => void vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined));
afterEach(() => void vi.restoreAllMocks());

describe.each(Object.keys(formsOf(initial, change)))('%s', (form) => {
  it('computes the same with and without a restart', () => {
    const { first, next } = formsOf(initial, change)[form];
    const before = next(next(first));
    expect(next(before).own.seen).toBe(next({ state: recovered(before.state) }).own.seen);
  });

  it('keeps its Buffers in the log of an earlier version', () => {
    const { first, next } = formsOf(initial, change, '0.7.0')[form];
    expect(ignoringHiddenWrites(() => next(next(first)).own.seen)).toBe('hi hi hi hi');
  });
});

it('the conversion is no change of state, and a read keeps the identity of the state', () => {
  const state = change(initial());
  const plain = plainState(state);
  expect([plain === state, changeDigest(state, plain), differenceDigest(state, plain)]).toEqual([false, 0, 0]);
  expect(withPlainBytes(state, (own) => ({ state: own })).state).toBe(state);
});

it('a fixed field, which no checkpoint holds, keeps its Buffer', () => {
  declareStoredForm(initial, ({ key: _, ...stored }: { key: unknown }) => stored);
  const plain = plainState({ key: hi(), value: hi() }, (state) => fixedFieldsOf(initial, state));
  expect([`${plain.key}`, `${plain.value}`]).toEqual(['hi', '104,105']);
});

it('the WAL of an earlier release is replayed with its behavior, unless only the present one fits', () => {
  const behavior = () => (acceptsHiddenWrite() ? 'present' : 'earlier');
  expect(replayAsWrittenEarlier(() => E.right(behavior()))).toEqual(E.right('earlier'));
  const fitting = () => (behavior() === 'present' ? E.right('present') : E.left('other packets'));
  expect(replayAsWrittenEarlier(fitting)).toEqual(E.right('present'));
});
