/** A request as one line of text, such as `put greeting "hello world"`: the form in which clients are asked. */
import { fitsArguments } from './tools/operations.js';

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
export const wordsOf = (asked: string): readonly string[] => (asked.match(word) ?? []).map(unquoted);

/** The inverse of `wordsOf`. */
export const askedOf = (words: readonly string[]): string =>
  words.map((one) => (/^[^\s"]\S*$/.test(one) ? one : JSON.stringify(one))).join(' ');

/** The names of each request's arguments, by its name. `[NAME]` is optional, and a last `NAME...` takes the rest. */
export type AskArguments = Readonly<Record<string, readonly string[]>>;

/** The requests that a system accepts. */
export interface KnownAsks {
  readonly asks?: readonly string[] | undefined;
  readonly askArguments?: AskArguments | undefined;
}

/** Whether `asked` is one of `asks`, or has the name and the number of arguments of an entry in `askArguments`. */
export const isAsk = ({ asks = [], askArguments = {} }: KnownAsks, asked: string): boolean => {
  const [name = '', ...args] = wordsOf(asked);
  const expected = Object.hasOwn(askArguments, name) ? askArguments[name] : undefined;
  return asks.includes(asked) || (expected !== undefined && fitsArguments(expected, args.length));
};

/** Every request by its name, with its arguments. An entry of `asks` that is only an example is left out. */
export const askForms = ({ asks = [], askArguments = {} }: KnownAsks): AskArguments => ({
  ...Object.fromEntries(asks.filter((asked) => !isAsk({ askArguments }, asked)).map((asked) => [asked, []])),
  ...askArguments,
});
