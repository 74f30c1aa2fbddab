/** Ironkeel's own history format (docs/lincheck.md). `json-reader.ts` reads it. */
import type { RecordedHistory, RecordedOperation } from './history.js';
import { isError } from './value.js';

/** The value of the field `format`. */
export const format = 'ironkeel-history';

/** The version that is written and read. */
export const version = 1;

/** An operation to write. `returned` is when the client got its reply or gave up. */
export interface WrittenOperation extends RecordedOperation {
  readonly returned: number | undefined;
  readonly outcome: 'ok' | 'fail' | 'unknown';
}

/**
 * Serializes a history, one operation per line. Times are nanoseconds from any origin. `limits` configures the model.
 */
export const writeJsonHistory = (
  model: string | undefined,
  operations: readonly WrittenOperation[],
  limits: Pick<RecordedHistory, 'valueBytesMax'>,
): string => {
  const lines = operations.map(({ client, call, calledAt, answer, returned, outcome }) =>
    JSON.stringify({
      client,
      op: call.op,
      ...(call.key === undefined ? {} : { key: call.key }),
      args: call.args,
      call: calledAt,
      return: returned ?? null,
      outcome,
      ...(answer === undefined
        ? {}
        : { result: isError(answer.result) ? { error: answer.result.error } : answer.result }),
    }),
  );
  const head = JSON.stringify({ format, version, ...(model === undefined ? {} : { model }), ...limits });
  return `${head.slice(0, -1)},"operations":[\n${lines.join(',\n')}\n]}\n`;
};
