/** The operations of `ironkeel client` that a system defines. */
import type { ToolResult } from './answer.js';
import type { ToolContext } from './context.js';

/** One call of `ironkeel client`. */
export interface OperationContext extends ToolContext {
  /** The words after the operation's name. Their number has been checked. */
  readonly args: readonly string[];
  /** The bytes of an argument: UTF-8, or hexadecimal with `--hex`. */
  bytes(index: number): Uint8Array;
  readonly timeoutMs: number;
  /** Whether `--hex` was given. */
  readonly hex: boolean;
  /** Whether `--absent` was given. */
  readonly absent: boolean;
  /** Given only to an operation that `takesIdempotencyKey`. */
  readonly idempotencyKey?: string | undefined;
  /** For an engine's operation `request`: the service declares the request as a read that does not use the time. */
  readonly isRead?: boolean;
}

/** An operation, as in `ironkeel client --config FILE NAME ARGS...`. */
export interface ClientOperation {
  /** The names of its arguments. `[NAME]` is optional, and `NAME...` at the end takes one word or more. */
  readonly args?: readonly string[];
  /** Its arguments if `--absent` is given. */
  readonly argsIfAbsent?: readonly string[];
  /** Appended to the syntax in a usage error. */
  readonly hint?: string;
  /** The application that the cluster must replicate. */
  readonly application?: string | undefined;
  /** Whether a read-only key may use it. */
  readonly isRead?: boolean;
  readonly takesIdempotencyKey?: boolean;
  /** The timeout if `--timeout` is not given; by default 5000. */
  readonly timeoutMs?: number;
  run(context: OperationContext): Promise<ToolResult>;
}

/** Operations by name. */
export type ClientOperations = Readonly<Record<string, ClientOperation>>;

/** Whether `count` words fit the argument names `args`. */
export const fitsArguments = (args: readonly string[], count: number): boolean => {
  const required = args.filter((name) => !name.startsWith('[')).length;
  const isVariadic = /\.\.\.\]?$/.test(args.at(-1) ?? '');
  return count >= required && (isVariadic || count <= args.length);
};
