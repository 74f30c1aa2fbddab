/** The filter of the viewer. It imports nothing, so that the server and a self-contained page can share it. */

/** People type `seqno=4` or `phase = wait` for what the page shows as `seqno: 4` and `phase: "wait"`. */
export const searchable = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll('"', '')
    .replace(/ *[:=] */g, ':');

/** A test of `searchable` texts. A number in the query matches only a whole number, so `c1` does not find `c12`. */
export const matcherOf = (query: string): ((text: string) => boolean) => {
  const wanted = searchable(query.trim());
  const before = /^\d/.test(wanted) ? '(?<!\\d)' : '';
  const after = /\d$/.test(wanted) ? '(?!\\d)' : '';
  const pattern = new RegExp(before + RegExp.escape(wanted) + after);
  return (text) => pattern.test(text);
};
