/** Helpers for tests of the TLA+ front end: specs from text, and the values of expressions. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { checkSpec, type SpecResult } from '../../src/tla/model/check.js';
import { loadSpec, type Spec, termNamed } from '../../src/tla/model/spec.js';
import { Source } from '../../src/tla/syntax/source.js';
import { show } from '../../src/tla/values/show.js';

export const moduleText = (name: string, body: string): string => `---- MODULE ${name} ----\n${body}\n====\n`;

/** Loads a module named M. The first line of `body` is line 2 of M.tla. */
export const specOf = (body: string, configText = ''): Spec =>
  loadSpec(new Source('M.tla', moduleText('M', body)), { configText });

export const termOf = (spec: Spec, text: string): ReturnType<typeof termNamed> =>
  termNamed(spec, { text, span: { source: new Source('test', text), start: 0, end: 0 } }, 3);

/** The value of a constant expression, in TLA+ syntax. */
export const evaluated = (
  expression: string,
  header = 'EXTENDS Integers, Sequences, FiniteSets, TLC',
  config = '',
): string => {
  const spec = specOf(`${header}\nResult ==\n${expression}`, config);
  return show(spec.compiler.value(termOf(spec, 'Result'), [], true)([]));
};

/** Writes files into a directory that is removed after the test. */
export const directoryWith = (files: Readonly<Record<string, string>>): string => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-tla-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  return directory;
};

/** Checks the module M, which may use the `others`. */
export const checked = (
  body: string,
  config: string,
  others: Readonly<Record<string, string>> = {},
): Promise<SpecResult> => {
  const modules = Object.entries({ ...others, M: body }).map(([name, text]) => [`${name}.tla`, moduleText(name, text)]);
  return checkSpec(join(directoryWith({ ...Object.fromEntries(modules), 'M.cfg': config }), 'M.tla'));
};

/** `CODE rule` for each violation. */
export const verdictsOf = ({ found }: Pick<SpecResult, 'found'>): string[] =>
  found.map(({ code, rule }) => `${code} ${rule}`);
