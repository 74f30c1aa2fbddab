/** The result of a client operation or of a system's command, for a person and for a program. */
import type { Known } from '../../client/failure.js';
import { type ExitCode, exitCodes, UsageError } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';

/** How an operation or a command ended. */
export interface ToolResult {
  /** By default 0. */
  readonly exitCode?: ExitCode;
  /** One line or more. It goes to stdout if the exit code is 0 (but not with `--json`), otherwise to stderr. */
  readonly text?: string;
  /** Added to the object that `--json` prints. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** The return value of a call through `connect`. By default `fields.value`, or else `fields`, or else `text`. */
  readonly value?: unknown;
  /** The error of a call through `connect` if the exit code is not 0. By default its outcome is unknown. */
  readonly failure?: RequestFailure;
}

/** Why a request has no reply. The errors of Ironkeel's clients all have this shape. */
export interface RequestFailure {
  readonly tag: string;
  readonly message: string;
  /** Whether the request was executed. */
  readonly known?: Known;
  /** The code of a service's refusal, and the details that come with it. */
  readonly code?: string;
  readonly details?: unknown;
}

/** Exit codes by the tag of a failure. */
export type FailureExitCodes = Readonly<Record<string, ExitCode>>;

const usageFailures: FailureExitCodes = {
  BadArgument: exitCodes.usage,
  KeyTooLong: exitCodes.usage,
  ValueTooLarge: exitCodes.usage,
};

/**
 * Shows a reply with `show`, or reports the failure. A failure exits with 4, or with 2 if the caller's input was wrong,
 * unless `exitCodesByTag` has an entry for it.
 */
export const toolResultOf = <A>(
  reply: E.Either<RequestFailure, A>,
  show: (value: A) => ToolResult,
  exitCodesByTag: FailureExitCodes = {},
): ToolResult => {
  if (E.isRight(reply)) return show(reply.right);
  const { tag, message, known = 'unknown' } = reply.left;
  const error = tag.replace(/(?<=[a-z0-9])(?=[A-Z])/g, '_').toUpperCase();
  const exitCode = exitCodesByTag[tag] ?? usageFailures[tag] ?? exitCodes.inconclusive;
  return { exitCode, text: message, fields: { error, message, known }, failure: reply.left };
};

/** Encodes an argument as UTF-8. With `hex`, parses it as hexadecimal with an optional `0x` prefix. */
export const bytesOf = (text = '', hex = false): Uint8Array => {
  if (!hex) return Buffer.from(text, 'utf8');
  const digits = text.replace(/^0x/, '');
  if (!/^([0-9a-fA-F]{2})*$/.test(digits))
    throw new UsageError(`"${text}" is not hexadecimal. Write two hex digits for each byte.`);
  return Buffer.from(digits, 'hex');
};

/** The JSON fields for a value: text if it is valid UTF-8, otherwise base64. */
const valueFields = (value: Uint8Array | null): Readonly<Record<string, unknown>> => {
  if (value === null) return { value: null };
  const text = Buffer.from(value).toString('utf8');
  const exact = Buffer.compare(Buffer.from(text, 'utf8'), value) === 0;
  return exact ? { value: text } : { valueBase64: Buffer.from(value).toString('base64') };
};

/** A key as it is if that is printable text, and otherwise in hexadecimal after `0x`. */
export const keyText = (key: Uint8Array): string => {
  const text = Buffer.from(key).toString('utf8');
  const exact = Buffer.compare(Buffer.from(text, 'utf8'), key) === 0;
  return exact && /^[^\p{C}]*$/u.test(text) && !text.startsWith('0x') ? text : `0x${Buffer.from(key).toString('hex')}`;
};

/** Shows keys in ascending order, one on each line, as the JSON field `keys`. With `hex` all are hexadecimal. */
export const showKeys = (found: readonly Uint8Array[], hex = false): ToolResult => {
  const value = found.toSorted(Buffer.compare);
  const keys = value.map((key) => (hex ? Buffer.from(key).toString('hex') : keyText(key)));
  return { ...(keys.length > 0 && { text: keys.join('\n') }), fields: { keys }, value };
};

/** Shows a number, a boolean or a string, as the JSON field `value`. */
export const showValue = (value: boolean | number | string): ToolResult => ({ text: String(value), fields: { value } });

/** Shows bytes, or `(nil)` for none. With `hex` the text is hexadecimal. */
export const showBytes = (value: Uint8Array | null, hex = false): ToolResult => ({
  text: value === null ? '(nil)' : Buffer.from(value).toString(hex ? 'hex' : 'utf8'),
  fields: valueFields(value),
  value,
});

/** Runs `use` with a client that was just opened, and closes the client afterwards. */
export const withClient = async <C extends { close(): Promise<void> }, A>(
  opening: Promise<E.Either<string, C>>,
  use: (client: C) => Promise<A>,
): Promise<A> => {
  const opened = await opening;
  if (E.isLeft(opened)) throw new UsageError(`The client cannot open a socket: ${opened.left}.`);
  try {
    return await use(opened.right);
  } finally {
    await opened.right.close();
  }
};
