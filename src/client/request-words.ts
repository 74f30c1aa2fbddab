/** Parses and formats a request as one line of text, such as `put greeting "hello world"`. */

const quoted = /"(?:[^"\\]|\\.)*"/;
const word = new RegExp(`${quoted.source}(?=\\s|$)|\\S+`, 'g');

const unquoted = (text: string): string => {
  try {
    return text.startsWith('"') ? (JSON.parse(text) as string) : text;
  } catch {
    return text;
  }
};

/** The words of a request: its name, then its arguments. A word in double quotes is a JSON string. */
export const wordsOf = (asked: string): readonly string[] =>
  asked.includes('"') ? (asked.match(word) ?? []).map(unquoted) : (asked.match(/\S+/g) ?? []);

/** `text` as one word of a line. */
export const asWord = (text: string): string => (/^[^\s"]\S*$/.test(text) ? text : JSON.stringify(text));

/** The inverse of `wordsOf`. */
export const askedOf = (words: readonly string[]): string => words.map(asWord).join(' ');
