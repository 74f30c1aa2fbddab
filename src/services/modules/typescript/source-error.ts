/** Mistakes in the text of a user's module, and where they are. */
import nodeModule from 'node:module';

/** Lines and columns count from 1. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

export class SourceError extends SyntaxError {
  readonly #file: string;
  readonly #mistake: string;
  readonly #position: Position | undefined;

  constructor(file: string, mistake: string, position: Position | undefined) {
    super();
    this.#file = file;
    this.#mistake = mistake;
    this.#position = position;
    this.message = this.describe(undefined);
  }

  /** The mistake and its place. The file is left out if it is `entry`, which the caller has named already. */
  describe(entry: string | undefined): string {
    const place = [this.#file === entry ? undefined : this.#file, this.#position?.line, this.#position?.column];
    const text = place.filter((part) => part !== undefined).join(':');
    return text === '' ? this.#mistake : `${this.#mistake} (${text})`;
  }
}

/** The position of the character at `offset`. */
export const positionAt = (source: string, offset: number): Position => {
  const lines = source.slice(0, offset).split('\n');
  return { line: lines.length, column: (lines.at(-1) ?? '').length + 1 };
};

/** The first syntax error that Node's own TypeScript parser finds. It does not look for duplicate declarations. */
export const syntaxErrorIn = (source: string): { mistake: string; position: Position } | undefined => {
  // Node would warn that the parser is experimental, which is no concern of a user with a typing error.
  const { emitWarning } = process;
  process.emitWarning = () => undefined;
  try {
    nodeModule.stripTypeScriptTypes(source);
    return undefined;
  } catch (error) {
    const { code, message, stack = '' } = error as NodeJS.ErrnoException;
    // The stack begins with the line's number and an excerpt, in which carets mark the column.
    const line = /^:(\d+)\n/.exec(stack)?.[1];
    const indent = /^( *)\^+$/m.exec(stack)?.[1] ?? '';
    if (code !== 'ERR_INVALID_TYPESCRIPT_SYNTAX' || line === undefined) return undefined;
    return { mistake: message.replace(/\.$/, ''), position: { line: Number(line), column: indent.length + 1 } };
  } finally {
    process.emitWarning = emitWarning;
  }
};
