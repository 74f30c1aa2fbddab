/** Abbreviates the long values of a history so that different values still look different. */
import { excerptsOf } from '../../web/excerpts.js';

/** A value in an operation's text. */
const quoted = /"[^"\\]*(?:\\.[^"\\]*)*"/g;

const valueLengthMax = 80;
const textLengthMax = 500;

/** The characters that are kept at the start of a value, and on each side of a difference. */
const contextLength = 10;

/** An abbreviation for each text above `lengthMax`. Two excerpts can be equal, so each also has a number. */
const abbreviationsOf = (texts: readonly string[], lengthMax: number, noun: string): ReadonlyMap<string, string> =>
  new Map(
    [...excerptsOf(texts, lengthMax, contextLength)].map(([text, excerpt], i) => [
      text,
      `${excerpt} (${noun} ${i + 1})`,
    ]),
  );

/** `texts` with their long values abbreviated. Equal values stay equal, and different ones stay different. */
export const abbreviated = (texts: readonly string[]): readonly string[] => {
  const all = texts.flatMap((text) => (text.length > valueLengthMax ? (text.match(quoted) ?? []) : []));
  const values = abbreviationsOf(all, valueLengthMax, 'value');
  const shorter = values.size === 0 ? texts : texts.map((text) => text.replace(quoted, (v) => values.get(v) ?? v));
  const rest = abbreviationsOf(shorter, textLengthMax, 'text');
  return shorter.map((text) => rest.get(text) ?? text);
};
