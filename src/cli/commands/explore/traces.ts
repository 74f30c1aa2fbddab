/** Prints and saves the traces of `ironkeel explore`. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import {
  type Exploration,
  type FoundViolation,
  type ShownStep,
  type TraceOf,
  traceItf,
  traceTest,
} from '../../../checks/explorer/index.js';
import { importOf } from '../../../cluster/registry/explorations.js';
import { evidenceLines, violationHeadline, violationWords } from '../../../tools/status/violation-words.js';
import { modelLines, type Showing } from '../../output/traces/model-lines.js';
import { shortNames } from '../../output/traces/short-names.js';
import { announceTrace } from './saved-trace.js';

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

/** Prints the steps of a trace, and what each changed. */
export const printTrace = (found: Pick<FoundViolation, 'trace' | 'loopFrom'>, model: Showing): void => {
  for (const line of modelLines(found, model).map(shortNames())) say(line);
};

/** Prints each violation with its trace and the command that reproduces it. */
export const printViolations = (violations: readonly FoundViolation[], replay: string, model?: Showing): void => {
  for (const found of violations) {
    const shorten = shortNames();
    const trace = modelLines(found, model).map(shorten);
    for (const line of [`VIOLATION: ${shorten(violationWords(found))}`, ...trace, `reproduce: ${replay}`]) say(line);
  }
};

/** What the ITF file of a violation says about it. */
export const violationTraceOf = (found: FoundViolation): Omit<TraceOf, 'model'> => ({
  property: found.rule,
  isViolation: true,
  loopFrom: found.loopFrom,
  report: [violationHeadline(found), ...evidenceLines(found)],
});

/** Keeps only the text of each step for JSON output, and drops the model's internal values. */
export const plainTrace = (trace: readonly ShownStep[]) => trace.map(({ action, state }) => ({ action, state }));

const writeTests = async (system: string, found: readonly FoundViolation[], folder: string): Promise<void> => {
  const imported = await importOf(system);
  if (imported === undefined) return;
  const path = relative(folder, imported.from)
    .replaceAll(sep, '/')
    .replace(/\.(m?)ts$/, '.$1js');
  const from = path.startsWith('../') ? path : `./${path}`;
  for (const [i, violation] of found.entries()) {
    const text = traceTest(violation, { ...imported, from });
    if (text !== undefined) writeFileSync(join(folder, `violation-${i + 1}.test.ts`), text);
  }
};

/**
 * Writes each trace as ITF to the directory `folder`, creating it if needed. If `system` is a module that exports its
 * model, also writes each violation as a test.
 */
export const writeTraces = async (
  system: string,
  { model, found, witnesses }: Pick<Exploration, 'model' | 'found' | 'witnesses'>,
  folder: string,
): Promise<void> => {
  const write = (name: string, trace: readonly ShownStep[], of: Omit<TraceOf, 'model'>): void => {
    const path = join(folder, `${name}.itf.json`);
    writeFileSync(path, traceItf(trace, { model, ...of }));
    announceTrace(path);
  };
  mkdirSync(folder, { recursive: true });
  for (const [i, violation] of found.entries())
    if (violation.trace.length > 0) write(`violation-${i + 1}`, violation.trace, violationTraceOf(violation));
  for (const [i, [property, trace]] of Object.entries(witnesses).entries())
    write(`reached-${i + 1}`, trace, { property, isViolation: false });
  await writeTests(system, found, folder);
};
