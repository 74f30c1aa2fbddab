/** The replies that the model allows. */
import type { Resp } from '../wire.js';

/** A reply, or a description of several. */
export type Expected = string | readonly Expected[] | { readonly is: string; readonly test: (found: Resp) => boolean };

/** Any integer from `min` to `max`. */
export const between = (min: number, max: number): Expected => ({
  is: `an integer from ${min} to ${max}`,
  test: (found) => /^:-?\d+$/.test(String(found)) && Number(found.slice(1)) >= min && Number(found.slice(1)) <= max,
});

/** An array of these strings in any order. */
export const unordered = (items: readonly string[]): Expected => ({
  is: `${JSON.stringify(items)} in any order`,
  test: (found) => Array.isArray(found) && matches(found.toSorted(), ['*', ...items.map((item) => `$${item}`)].sort()),
});

/** Any reply that matches `pattern` once its items are joined with commas. */
export const like = (pattern: RegExp): Expected => ({ is: String(pattern), test: (found) => pattern.test(`${found}`) });

/** Whether `found` is allowed. */
export const matches = (found: Resp, expected: Expected): boolean => {
  if (typeof expected === 'string') return found === expected;
  if ('test' in expected) return expected.test(found);
  return Array.isArray(found) && found.length === expected.length && expected.every((one, i) => matches(found[i], one));
};

class ErrorReply {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Ends the current command with an error. */
export function refuse(text = 'syntax error', prefix = 'ERR'): never {
  throw new ErrorReply(`-${prefix} ${text}`.replace(/[\r\n]/g, ' '));
}

/** The result of `command`, or the error that it passed to `refuse`. */
export const replyOf = <A>(command: () => A): A | string => {
  try {
    return command();
  } catch (error) {
    if (error instanceof ErrorReply) return error.text;
    throw error;
  }
};

/** Parses a 64-bit integer in its canonical form, or refuses the command. */
export const integerOf = (text: string, problem = 'value is not an integer or out of range'): bigint =>
  /^-?\d{1,19}$/.test(text) && String(BigInt.asIntN(64, BigInt(text))) === text ? BigInt(text) : refuse(problem);
