/** Exit codes, usage errors and the `--json` result of a command. */

/** The exit codes of all commands. `usage` includes configuration errors, and `inconclusive` includes timeouts. */
export const exitCodes = { ok: 0, violation: 1, usage: 2, internal: 3, inconclusive: 4, interrupted: 130 } as const;

/** One of `exitCodes`. */
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** Invalid usage or configuration, with one sentence per error that says how to fix it. The command exits with 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly sentences: readonly string[];

  constructor(...sentences: readonly string[]) {
    super(sentences.join('\n'));
    this.sentences = sentences;
  }
}

/** The final result of a command. */
export interface Conclusion {
  readonly command: string;
  readonly exitCode: ExitCode;
  /** Whether the caller asked for `--json`. */
  readonly json: boolean;
  readonly fields: Readonly<Record<string, unknown>>;
}

let latest: Conclusion | undefined;

/** Returns the latest conclusion and forgets it. Reports in other formats than JSON are derived from it. */
export const takeConclusion = (): Conclusion | undefined => {
  const taken = latest;
  latest = undefined;
  return taken;
};

/** Sets the exit code and, for `--json`, prints the object that must be the last line of stdout. */
export const conclude = (conclusion: Conclusion): void => {
  const { command, exitCode, json, fields } = conclusion;
  latest = conclusion;
  process.exitCode = exitCode;
  if (!json) return;
  process.stdout.write(`${JSON.stringify({ ok: exitCode === exitCodes.ok, command, ...fields })}\n`);
};

/** Returns a parser for an integer flag from `min` to `max`. The parser throws a `UsageError` for any other value. */
export const wholeFlag =
  (flag: string, min: number, max = Number.MAX_SAFE_INTEGER) =>
  (text: string): number => {
    const n = Number(text);
    if (/^\d+$/.test(text) && n >= min && n <= max) return n;
    const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
    throw new UsageError(`${flag} takes a whole number ${range}, not "${text}".`);
  };
