/** Tags, which keep related keys on one host (docs/rebalance.md, "Keep keys together"). Keys are key texts. */

// Not simulated in this file: simulated keys have no tags, and only tools request size reports.

/** The key up to the end of its `{tag}`, if it has one. As in Redis Cluster, only the first `{` can start a tag. */
export const tagPrefixOf = (key: string): string | undefined => /^[^{]*\{[^}]+\}/.exec(key)?.[0];

/** Whether all keys have the same tag prefix. */
export const shareTag = (keys: readonly string[]): boolean => {
  const prefix = tagPrefixOf(keys[0] ?? '');
  return prefix !== undefined && keys.every((key) => key.startsWith(prefix));
};

/** The highest bound at or below `key` that separates no keys with the same tag prefix. */
export const boundBefore = (key: string): string => tagPrefixOf(key) ?? key;

/** The lowest such bound above `key`. The byte after `}` is `~`. */
export const boundAfter = (key: string): string => tagPrefixOf(key)?.replace(/\}$/, '~') ?? `${key}\0`;
