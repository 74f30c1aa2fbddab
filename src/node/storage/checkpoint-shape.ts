/** Detects a stored state whose structure differs from this build's, in case the version was not raised. */
import { isPlainObject, type PlainObject } from '../../protocol/values/kind.js';

const objectIn = (value: unknown): PlainObject | undefined =>
  typeof value === 'object' && value !== null && isPlainObject(value) ? value : undefined;

/**
 * Returns the dotted path of a field that only one of two states has, or `undefined`. Skips fields named in `varying`,
 * and does not descend into maps, lists or values that are null in either state.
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
