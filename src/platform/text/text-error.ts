/** The error that every reader of users' text files throws. */

/** A file cannot be read. The message says what was found and what was expected, without a final period. */
export class TextError extends Error {
  override readonly name = 'TextError';
  /** The line, counted from 1; `undefined` if the error concerns the whole file. */
  readonly line: number | undefined;

  constructor(line: number | undefined, message: string) {
    super(message);
    this.line = line;
  }

  /** The message with its location, as in `cluster.yaml:3: message`. */
  in(path: string): string {
    return `${placeIn(path, this.line)}: ${this.message}`;
  }
}

/** `path:line`, or `path` alone. */
export const placeIn = (path: string, line: number | undefined): string =>
  line === undefined ? path : `${path}:${line}`;

const excerptLengthMax = 80;

/** The start of a piece of input, in quotes, for an error message. */
export const excerpt = (text: string): string =>
  `"${text.length > excerptLengthMax ? `${text.slice(0, excerptLengthMax)}...` : text}"`;
