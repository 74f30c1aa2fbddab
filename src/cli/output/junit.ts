/** `--junit FILE`: a command's result as JUnit XML, derived from the fields that `--json` prints. */

import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Command } from 'commander';
import { takeConclusion, UsageError } from '../../platform/outcome.js';
import { printableLines } from '../../platform/text/printable.js';
import { escapeMarkup } from '../../platform/text/quote.js';
import { type TestCase, type TestSuite, testSuiteOf } from './test-cases.js';

/** XML 1.0 cannot hold control characters, lone surrogates, U+FFFE or U+FFFF, not even as references. */
const escaped = (text: string): string =>
  escapeMarkup(printableLines(text).replace(/[\p{Cs}\ufffe\uffff]/gu, '\ufffd'));

const caseXml = (suite: string, { name, seconds, problem }: TestCase): string => {
  const time = seconds === undefined ? '' : ` time="${seconds}"`;
  const start = `    <testcase classname="${escaped(suite)}" name="${escaped(name)}"${time}`;
  if (problem === undefined) return `${start}/>`;
  const { kind, type, text } = problem;
  const message = escaped(text.split('\n')[0] ?? '');
  return `${start}>\n      <${kind} type="${escaped(type)}" message="${message}">${escaped(text)}</${kind}>\n    </testcase>`;
};

/** The report of one suite that took `seconds`. */
export const junitXml = ({ name, cases }: TestSuite, seconds: number): string => {
  const count = (kind: string): number => cases.filter(({ problem }) => problem?.kind === kind).length;
  const totals = `tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}" time="${seconds.toFixed(3)}"`;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites name="ironkeel" ${totals}>`,
    `  <testsuite name="${escaped(name)}" ${totals}>`,
    ...cases.map((one) => caseXml(name, one)),
    '  </testsuite>',
    '</testsuites>\n',
  ].join('\n');
};

const write = (path: string, suite: TestSuite, seconds: number): void => {
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, junitXml(suite, seconds));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new UsageError(`The JUnit report ${path} cannot be written (${code}). Pass another path to --junit.`);
  }
};

const incomplete = (name: string): TestSuite => ({
  name,
  cases: [{ name: 'completes', problem: { kind: 'error', type: 'INCOMPLETE', text: 'The command did not finish.' } }],
});

/**
 * Replaces the earlier report of a command line that was refused. Other files stay as they are: if the value of
 * `--junit` was forgotten, the next word may be the user's spec.
 */
export const invalidateReport = (argv: readonly string[]): void => {
  for (const [i, word] of argv.entries()) {
    const path = word === '--junit' ? argv[i + 1] : /^--junit=(.*)/s.exec(word)?.[1];
    if (path === undefined || !existsSync(path) || !statSync(path).isFile()) continue;
    if (/^<\?xml[^>]*>\s*<testsuite/.test(readFileSync(path, 'utf8'))) write(path, incomplete(argv[0] as string), 0);
  }
};

/** Adds `--junit` to a command. */
export const withJunit = (command: Command): Command => {
  const path = (): string | undefined => command.opts<{ junit?: string }>().junit;
  let startMs = 0;
  return command
    .option('--junit <file>', 'write the result to this file as JUnit XML')
    .hook('preAction', () => {
      const file = path();
      takeConclusion();
      startMs = performance.now();
      // A wrong path shows before hours of work, and a killed command cannot leave an earlier green report behind.
      if (file !== undefined) write(file, incomplete(command.name()), 0);
    })
    .hook('postAction', () => {
      const [file, conclusion] = [path(), takeConclusion()];
      if (file !== undefined && conclusion !== undefined)
        write(file, testSuiteOf(conclusion), (performance.now() - startMs) / 1000);
    });
};
