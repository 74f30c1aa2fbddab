/** The keys at which a table is compared in a step: what the host declared, and what the protocol changed. */

type Key = string | number;

/** Up to so many keys a search among them costs less than remembering them. */
const fewKeys = 16;

const slotBits = 10;

/** By the hash of a number, where in a union it was put last. Never cleared: it counts only if it is still so. */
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
 * Every key of both lists, in their order; the caller's own. Nearly always once: a key that comes again is only
 * compared again, and a `Set` costs as much as the comparisons that it spares.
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
