/** The requests that a system accepts, each as one line of text. */
import { askedOf, wordsOf } from '../../client/request-words.js';
import { fitsArguments } from '../tools/operations.js';

export { askedOf, wordsOf };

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
