/** Whether a state on disk is one of this build's: its version says so, unless it was forgotten. */
import { isPlainObject, type PlainObject } from '../protocol/values/kind.js';

const objectIn = (value: unknown): PlainObject | undefined =>
  typeof value === 'object' && value !== null && isPlainObject(value) ? value : undefined;

/**
 * A field that only one of two states has, as a path with dots; `undefined` where there is none. What lies in fields of
 * the names `varying` may be anything or absent, and maps, lists and what is null in one of them are not looked into.
 */
export const strangeField = (ours: unknown, theirs: unknown, varying: readonly string[]): string | undefined => {
  const [a, b] = [objectIn(ours), objectIn(theirs)];
  if (a === undefined || b === undefined) return undefined;
  for (const name of Object.keys({ ...a, ...b })) {
    if (varying.includes(name)) continue;
    if (!(name in a) || !(name in b)) return name;
    const within = strangeField(a[name], b[name], varying);
    if (within !== undefined) return `${name}.${within}`;
  }
  return undefined;
};
