/** Abbreviates the long values of a history so that different values still look different. */

/** A value in an operation's text. */
const quoted = /"[^"\\]*(?:\\.[^"\\]*)*"/g;

const valueLengthMax = 80;
const textLengthMax = 500;

/** The characters that are kept at the start of a value, and on each side of a difference. */
const contextLength = 10;

const commonLength = (a: string, b = ''): number => {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
};

/** The start and the end of `text`, and the surroundings of each of `places`. */
const excerptOf = (text: string, places: readonly number[]): string => {
  let excerpt = '';
  let end = 0;
  for (const place of [0, ...places.toSorted((a, b) => a - b), text.length]) {
    const start = Math.max(end, place - contextLength);
    excerpt += (start > end ? '…' : '') + text.slice(start, place + contextLength);
    end = place + contextLength;
  }
  return excerpt;
};

/**
 * An abbreviation for each text above `lengthMax`. It shows where the text differs from the most similar ones, which
 * are its neighbors in sorted order. Two excerpts can still be equal, so each also has a number.
 */
const abbreviationsOf = (texts: readonly string[], lengthMax: number, noun: string): ReadonlyMap<string, string> => {
  const long = [...new Set(texts.filter((text) => text.length > lengthMax))].sort();
  return new Map(
    long.map((text, i) => {
      const places = [commonLength(text, long[i - 1]), commonLength(text, long[i + 1])];
      return [text, `${excerptOf(text, places)} (${noun} ${i + 1})`];
    }),
  );
};

/** `texts` with their long values abbreviated. Equal values stay equal, and different ones stay different. */
export const abbreviated = (texts: readonly string[]): readonly string[] => {
  const all = texts.flatMap((text) => (text.length > valueLengthMax ? (text.match(quoted) ?? []) : []));
  const values = abbreviationsOf(all, valueLengthMax, 'value');
  const shorter = values.size === 0 ? texts : texts.map((text) => text.replace(quoted, (v) => values.get(v) ?? v));
  const rest = abbreviationsOf(shorter, textLengthMax, 'text');
  return shorter.map((text) => rest.get(text) ?? text);
};
