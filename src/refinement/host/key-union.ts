/** Merges the table keys that the host declared with those that the protocol changed. */

type Key = string | number;

/** Up to this many keys, a linear search is cheaper than hashing. */
const fewKeys = 16;

const slotBits = 10;

/** Maps a number's hash to its last index in a union. Never cleared, because each hit is verified. */
const places = new Int32Array(1 << slotBits);

const ofFew = (keys: Key[], more: readonly Key[]): void => {
  for (let i = 0; i < more.length; i++) if (!keys.includes(more[i] as Key)) keys.push(more[i] as Key);
};

const ofNumbers = (keys: Key[], more: readonly Key[]): void => {
  for (let i = 0; i < more.length; i++) {
    const key = more[i] as Key;
    const slot = typeof key === 'number' ? Math.imul(key, 0x9e3779b1) >>> (32 - slotBits) : 0;
    const place = places[slot] as number;
    if (place >= keys.length || keys[place] !== key) places[slot] = keys.push(key) - 1;
  }
};

/**
 * A new array with the keys of both lists, in order. It may contain a few duplicates. They only cause a repeated
 * comparison, and a `Set` would cost as much as it saves.
 */
export const union = (declared: readonly Key[], changed: readonly Key[]): readonly Key[] => {
  const isFew = declared.length + changed.length <= fewKeys;
  if (!isFew && typeof declared[0] === 'string') return [...new Set([...declared, ...changed])];
  const add = isFew ? ofFew : ofNumbers;
  const keys: Key[] = [];
  add(keys, declared);
  add(keys, changed);
  return keys;
};
