/** The members of `PersistentMap`, `OrderedMap` and `Map`. The order of a map's entries is left open. */
import * as T from '../logic/terms.js';
import { itemAt, listOf, transform } from './arrays.js';
import { compare, same } from './operators.js';
import * as P from './paths.js';
import * as R from './rows.js';
import * as V from './values.js';

const checkedKey = ({ kind }: Pick<V.Dict, 'kind'>, key: V.Value): V.Value => {
  if (V.typeOf(key) === 'string') return key;
  if (kind === 'OrderedMap' || !V.isInteger(key)) P.refuse(`${V.describe(key)} is not supported as a key of this map`);
  if (kind === 'PersistentMap' && P.branch(T.lt(V.termOf(key), T.ZERO))) P.fail('a key of a map is negative');
  P.demand('exact', V.isNotMinusZero(key), 'a key may be -0');
  return V.number(V.termOf(key));
};

const lookUp = (dict: V.Dict, given: V.Value): V.Held => {
  const { base, writes } = P.read(dict);
  const key = checkedKey(dict, given);
  const write = writes.find((other) => P.branch(same(key, other.key)));
  if (write !== undefined) return write.value;
  const value =
    base?.keyType === V.typeOf(key) && P.branch(base.member(V.termOf(key))) ? base.at(V.termOf(key)) : undefined;
  return value === V.dropped ? undefined : value;
};

/** `value` deletes the key if it is `undefined`. */
const written = (dict: V.Dict, given: V.Value, value: V.Held): V.Dict => {
  const key = checkedKey(dict, given);
  const index = dict.writes.findIndex((other) => P.branch(same(key, other.key)));
  const writes =
    index < 0 ? [...dict.writes, { key, value }] : dict.writes.with(index, { key: dict.writes[index]?.key, value });
  const next = new V.Dict(
    dict.kind,
    dict.base,
    dict.base ? writes : writes.filter((write) => write.value !== undefined),
  );
  return Object.assign(next, { home: dict.home });
};

const defined = (value: V.Value): V.Value => (value === undefined ? P.refuse('a value of a map is undefined') : value);

const keyValue = (type: V.KeyType, key: T.Term): V.Value => {
  if (type === 'string') return V.string(key);
  P.note(T.le(T.ZERO, key));
  return V.number(key);
};

/** One item for each entry. */
export const entriesOf = (dict: V.Dict, make: (key: V.Value, value: V.Held) => V.Held): V.Seq => {
  const { base, writes } = P.read(dict);
  const items = writes.flatMap(({ key, value }) => (value === undefined ? [] : [{ value: make(key, value) }]));
  if (base === undefined) return new V.Seq(items, items.length <= 1);
  const { member, keyType } = base;
  const except = writes.flatMap(({ key }) => (V.typeOf(key) === keyType ? [V.termOf(key)] : []));
  const at = (key: T.Term): V.Held | typeof V.dropped => {
    const value = base.at(key);
    // Each reading makes the item again, so a change to it would be lost.
    return value === V.dropped ? value : V.seal(make(keyValue(keyType, key), value), 0);
  };
  return new V.Seq([{ member, at, except, keyType }, ...items], false);
};

const pair = (key: V.Value, value: V.Held): V.Seq => V.array([key, value]);

/** What a spread or a loop sees of `value`, as a new array. */
export const iterate = (value: V.Value): V.Seq => {
  if (value instanceof V.Dict) return entriesOf(value, pair);
  if (value instanceof V.Seq) return listOf(value);
  return V.isNullish(value)
    ? P.fail(`${value} is not iterable`)
    : P.refuse(`a loop over ${V.describe(value)} is not supported`);
};

const entryOf = (item: V.Held): readonly [V.Value, V.Value] => {
  const entry = V.force(item);
  if (!V.isArray(entry)) return P.refuse('an entry of a map must be an array');
  return [V.force(itemAt(P.read(entry), 0)), defined(V.force(itemAt(entry, 1)))];
};

const changedKeys =
  'a map can be built from a collection of any size only if that is a map, and the keys stay the same';

/** The rows must come from a map, and keep their keys. No two of them then have the same key. */
const baseOf = (kind: V.MapKind, rows: V.Rows): V.Base => {
  const { keyType, member } = rows;
  if (keyType === undefined || kind === 'Map' || (kind === 'OrderedMap' && keyType === 'number'))
    return P.refuse(changedKeys);
  R.holdsForAll(new V.Seq([rows]), (item, where) => {
    const [key] = entryOf(item);
    return V.typeOf(key) === keyType && V.termOf(key) === where.key && V.minusZeroOf(key) === T.FALSE
      ? T.TRUE
      : P.refuse(changedKeys);
  });
  const at = (key: T.Term): V.Held | typeof V.dropped => {
    const item = P.branch(R.isCounted(rows, key)) ? rows.at(key) : V.dropped;
    return item === V.dropped ? item : entryOf(item)[1];
  };
  return { member, at, keyType };
};

/** `PersistentMap.of`. If a key is repeated, its last entry wins. */
export const dictOf = (kind: V.MapKind, seq: V.Seq): V.Dict => {
  const [rows, ...moreRows] = seq.parts.filter(V.isRows);
  if (moreRows.length > 0) P.refuse(changedKeys);
  let dict = new V.Dict(kind, rows && baseOf(kind, rows), []);
  const dependsOnOrder = !R.hasOrder(seq) || rows !== undefined;
  for (const part of seq.parts) {
    if (V.isRows(part)) continue;
    const [key, value] = entryOf(part.value);
    if (dependsOnOrder && lookUp(dict, key) !== undefined)
      P.refuse('a key may be repeated among entries whose order is not known');
    dict = written(dict, key, value);
  }
  return dict;
};

/** `PersistentMap.mapValues`. */
export const withChangedValues = (dict: V.Value, change: V.Value): V.Dict => {
  if (!(dict instanceof V.Dict) || dict.kind !== 'PersistentMap') return P.refuse('mapValues needs a PersistentMap');
  const changed = (item: V.Held): V.Held => {
    const [key, value] = entryOf(item);
    return pair(key, V.invoke(change, [value]));
  };
  return dictOf('PersistentMap', transform(iterate(dict), changed, 'map'));
};

const scans = new Set(['entriesFrom', 'keysFrom', 'entriesBefore', 'keysBefore']);

/** The entries or keys from `bound` on, or those below it. Their order is left open. */
const scan = (dict: V.Dict, name: string, bound: V.Value): V.Seq => {
  const isBackward = name.endsWith('Before');
  const isUnbounded = isBackward && bound === undefined;
  if (!isUnbounded && V.typeOf(bound) !== 'string') P.refuse(`"${name}" needs a string`);
  const change = (item: V.Held): V.Held | typeof V.dropped => {
    const [key, value] = entryOf(item);
    if (!isUnbounded && P.branch(compare('<', key, bound)) !== isBackward) return V.dropped;
    return name.startsWith('keys') ? key : pair(key, value);
  };
  return new V.Seq(transform(iterate(dict), change, 'both').parts, false, 'iterator');
};

export const dictMember = (dict: V.Dict, name: string): V.Value => {
  const isMutable = dict.kind === 'Map';
  const iterator = (make: (key: V.Value, value: V.Held) => V.Held): V.Fn =>
    V.method(() => {
      // The iterator of a `Map` would see its later changes.
      if (!dict.isFixed) dict.isPinned = true;
      const { parts, isOrdered } = entriesOf(dict, make);
      return Object.assign(new V.Seq(parts, isOrdered, 'iterator'), { hasHelpers: dict.kind !== 'PersistentMap' });
    });
  const change = (key: V.Value, value: V.Value): V.Dict =>
    isMutable ? Object.assign(P.write(dict), { writes: written(dict, key, value).writes }) : written(dict, key, value);
  if (name === 'size') return V.number(R.lengthOf(entriesOf(dict, () => 0).parts));
  if (name === 'get') return V.method((key) => V.force(lookUp(dict, key)));
  if (name === 'has') return V.method((key) => lookUp(dict, key) !== undefined);
  if (name === 'set' || (name === 'put' && dict.kind === 'PersistentMap'))
    return V.method((key, value) => change(key, defined(value)));
  if (name === 'keys') return iterator((key) => key);
  if (name === 'values') return iterator((_, value) => value);
  if (name === 'entries') return iterator(pair);
  if (scans.has(name) && dict.kind === 'OrderedMap') return V.method((bound) => scan(dict, name, bound));
  if (name === 'delete' && !isMutable) return V.method((key) => change(key, undefined));
  if (name === 'update' && dict.kind === 'OrderedMap')
    return V.method((key, fn) => change(key, V.invoke(fn, [lookUp(dict, key)])));
  return P.refuse(`the member "${name}" of a map is not supported`);
};
