/** Keeps a transformer's names apart from those of its inner system, which may be the same transformer again. */

const prefix = 'inner.';

const isTaken = (own: readonly string[], name: string): boolean =>
  own.includes(name) || (name.startsWith(prefix) && isTaken(own, name.slice(prefix.length)));

/** What an action or component of the inner system is called in a transformer that uses the names `own` itself. */
export const outerName = (own: readonly string[], name: string): string => (isTaken(own, name) ? prefix + name : name);

/** The inverse of `outerName`. */
export const innerName = (own: readonly string[], name: string): string =>
  name.startsWith(prefix) && isTaken(own, name) ? name.slice(prefix.length) : name;
