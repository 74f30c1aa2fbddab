/** Tags, which keep related keys on one host (docs/ironkv.md, "Keep keys together"). Keys are key texts. */

/** The key up to the end of its `{tag}`, if it has one. As in Redis Cluster, only the first `{` can start a tag. */
export const tagPrefixOf = (key: string): string | undefined => /^[^{]*\{[^}]+\}/.exec(key)?.[0];

/** The tag prefix that all keys have in common, if there is one. */
export const sharedTagOf = (keys: readonly string[]): string | undefined => {
  const prefix = tagPrefixOf(keys[0] ?? '');
  return prefix !== undefined && keys.every((key) => key.startsWith(prefix)) ? prefix : undefined;
};

/** The prefix of the tag whose keys `bound` separates, if any. */
export const tagAround = (bound: string): string | undefined => {
  const prefix = tagPrefixOf(bound);
  return prefix === bound ? undefined : prefix;
};

/** The prefixes of the tags that have several hosts. `starts` are the ascending lower bounds of the ranges. */
export const splitTagsOf = (starts: readonly { readonly lo: string; readonly host: number }[]): readonly string[] => [
  ...new Set(starts.flatMap(({ lo, host }, i) => (host === starts[i - 1]?.host ? [] : (tagAround(lo) ?? [])))),
];

/** The highest bound at or below `key` that separates no keys with the same tag prefix. */
export const boundBefore = (key: string): string => tagPrefixOf(key) ?? key;

/** The lowest such bound above `key`. The byte after `}` is `~`. */
export const boundAfter = (key: string): string => tagPrefixOf(key)?.replace(/\}$/, '~') ?? `${key}\0`;
