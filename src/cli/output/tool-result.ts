/** Prints the results of a system's tools. */
import type { ToolResult } from '../../define/tools/answer.js';
import { type Conclusion, exitCodes, UsageError } from '../../platform/outcome.js';
import { printableLines } from '../../platform/text/printable.js';

/** Writes `text` to stdout, and ends the line unless `text` does. */
export const printLine = (text: string): void => {
  process.stdout.write(text.endsWith('\n') ? text : `${text}\n`);
};

/** Prints the text of a tool's result, and returns what `conclude` needs. Exit code 2 is thrown as a `UsageError`. */
export const printResult = (
  { exitCode = exitCodes.ok, text, fields = {} }: ToolResult,
  json: boolean,
): Pick<Conclusion, 'exitCode' | 'fields'> => {
  if (exitCode === exitCodes.usage) throw new UsageError(text ?? 'The request was refused.');
  if (text !== undefined && exitCode !== exitCodes.ok) process.stderr.write(`ironkeel: ${printableLines(text)}\n`);
  // A stored value that is piped to another program stays as it is.
  else if (text !== undefined && !json) process.stdout.write(`${process.stdout.isTTY ? printableLines(text) : text}\n`);
  return { exitCode, fields };
};
