/** What `ironkeel explore FILE.tla` prints and writes. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { table } from '../../../../define/tools/table.js';
import { type ExitCode, exitCodes, UsageError } from '../../../../platform/outcome.js';
import { printableLines } from '../../../../platform/text/printable.js';
import type { SpecResult } from '../../../../tla/model/check.js';
import { headlineOf, traceLines, violationItf } from '../../../../tla/model/report.js';
import { type SpecViolation, showState } from '../../../../tla/model/traces.js';
import { announceTrace } from '../saved-trace.js';

/** A spec's strings may hold control characters, so every line is escaped. */
export const say = (line: string): void => {
  process.stdout.write(`${printableLines(line)}\n`);
};

export const complain = (text: string): void => {
  process.stderr.write(`ironkeel: ${printableLines(text)}\n`);
};

const isError = ({ code }: SpecViolation): boolean => code === 'EVALUATION_ERROR';

/** The exit code that the violations call for, if there are any. */
export const exitCodeFor = (found: readonly SpecViolation[]): ExitCode | undefined => {
  if (found.length === 0) return undefined;
  return found.some(isError) ? exitCodes.usage : exitCodes.violation;
};

export const printCounts = ({
  model,
  generated,
  distinct,
  cut,
  depth,
  seconds,
  actions,
  collisionProbability,
}: SpecResult): void => {
  if (generated === 0) return;
  const bounds = cut === 0 ? '' : ` within the constraints, ${cut} outside them`;
  say(
    `${model}: ${generated} states generated, ${distinct} distinct${bounds}, depth ${depth}, ${seconds.toFixed(1)} s`,
  );
  const rows = actions.map((row) => [row.action, `${row.generated}`, `${row.distinct}`]);
  if (rows.length > 0) say(table(['action', 'generated', 'new'], rows).trimEnd());
  say(`probability that a hash collision hid a state: at most ${collisionProbability.toExponential(1)}`);
};

/** An evaluation error goes to standard error, with its trace. */
export const printViolations = (found: readonly SpecViolation[], replay: string): void => {
  for (const violation of found) {
    const text = [...headlineOf(violation), ...traceLines(violation)].join('\n');
    if (isError(violation)) complain(text);
    else say(`VIOLATION: ${text}\nreproduce: ${replay}`);
  }
};

export const writeItfFiles = (module: string, found: readonly SpecViolation[], directory: string): void => {
  const texts = found.map((violation) => (violation.trace.length === 0 ? undefined : violationItf(module, violation)));
  try {
    mkdirSync(directory, { recursive: true });
    for (const [i, text] of texts.entries()) {
      if (text === undefined) continue;
      const path = join(directory, `violation-${i + 1}.itf.json`);
      writeFileSync(path, text);
      announceTrace(path);
    }
  } catch (error) {
    throw new UsageError(
      `The traces cannot be written to ${directory} (${(error as NodeJS.ErrnoException).code}). Name another directory.`,
    );
  }
};

/** A violation in the JSON output. */
export const violationJson = (
  violation: SpecViolation,
  replay: string,
): Omit<SpecViolation, 'trace'> & { readonly trace: readonly object[]; readonly replay: string } => ({
  ...violation,
  trace: violation.trace.map((state) => ({
    action: state.action?.name,
    at: state.action?.at,
    state: showState(state),
  })),
  replay,
});

/** The fields `violations` and `found` of the JSON output. */
export const violationFields = (
  found: readonly SpecViolation[],
  replay: string,
): Readonly<Record<string, unknown>> => ({
  violations: found.length,
  found: found.map((violation) => violationJson(violation, replay)),
});
