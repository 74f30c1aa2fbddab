/**
 * Undoes writes to the objects that every plain object inherits. `(carts[user] ??= {})[item] = 1` makes one if `user`
 * is `__proto__` or `constructor`. The state does not get that write, and a field of `Object.prototype` would appear in
 * each message that the node encodes.
 */

const inherited: readonly object[] = [Object.prototype, Object];

/** Returns the function that removes the fields which those objects have gained since, and says if there were any. */
export const watchInheritedObjects = (): (() => boolean) => {
  const before = inherited.map((one) => Object.keys(one));
  return () => {
    let hasGained = false;
    for (const [i, one] of inherited.entries())
      for (const key of Object.keys(one)) {
        if (before[i]?.includes(key)) continue;
        Reflect.deleteProperty(one, key);
        hasGained = true;
      }
    return hasGained;
  };
};

/** Follows the name of a function that has made such a write. */
export const inheritedWriteWords =
  'wrote to a built-in object through a key such as "__proto__" or "constructor": use a PersistentMap for keys that clients choose';
