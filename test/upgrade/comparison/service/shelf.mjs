/** A user's service that stores every type of argument under keys of any length, and fails in each documented way. */
import { OrderedMap, PersistentMap, S, service } from 'ironkeel';

const text = S.text(2_000_000);
const item = S.struct({
  text,
  bytes: S.bytes(2_000_000),
  numbers: S.list(S.float, 200_000),
  note: S.nullable(S.union(S.boolean, S.text(64))),
});

const withItem = ({ items, names }, key, value) => ({
  items: items.set(key, value),
  names: names.set(key, key.length),
});

const faults = {
  refuses: (_, why) => ({ error: why }),
  throws: (_, why) => {
    throw new Error(why);
  },
  misreplies: (state, why) => [state, why],
};

export default service({
  name: 'shelf',
  init: { items: PersistentMap.empty(), names: OrderedMap.empty() },
  requests: {
    put: { args: { key: text, item }, apply: (state, { key, item }) => [withItem(state, key, item), 'ok'] },
    putAll: {
      args: { keys: S.list(text, 200_000), item },
      apply: (state, { keys, item }) => [keys.reduce((next, key) => withItem(next, key, item), state), 'ok'],
    },
    remove: {
      args: { key: text },
      returns: S.boolean,
      apply: ({ items, names }, { key }) => [{ items: items.delete(key), names: names.delete(key) }, items.has(key)],
    },
    fail: {
      args: { how: S.literal('refuses', 'throws', 'misreplies'), why: text },
      returns: S.nat,
      apply: (state, { how, why }) => faults[how](state, why),
    },
    get: { args: { key: text }, returns: S.nullable(item), read: ({ items }, { key }) => items.get(key) ?? null },
    lengths: {
      returns: S.list(S.nat, 2),
      read: ({ items, names }) => [items.size, [...names.values()].reduce((sum, length) => sum + length, 0)],
    },
  },
});
