/** The report of `simulate --coverage`. */
import { readFileSync } from 'node:fs';
import { coverageOfModule, type Place } from '../../../checks/simulator/line-coverage/places.js';
import { type ExecutedScript, mergeScripts } from '../../../checks/simulator/line-coverage/recorder.js';
import { sourcesOf } from '../../../checks/simulator/line-coverage/source-map.js';
import { printable } from '../../../platform/text/printable.js';
import { compileTypeScript } from '../../../services/modules/typescript/compile.js';
import { type CoverageScope, shownPath } from './coverage-scope.js';

interface FileCoverage {
  readonly file: string;
  readonly part: string;
  readonly lines: number;
  readonly executedLines: number;
  readonly places: readonly Place[];
}

/** The field `lineCoverage` of the JSON output. */
export interface LineCoverage {
  readonly files: readonly FileCoverage[];
  /** Files that were loaded before the recording began, or that cannot be parsed. */
  readonly unmeasured: readonly string[];
}

const neverLoaded = (path: string): ExecutedScript => {
  try {
    const code = compileTypeScript(readFileSync(path, 'utf8'), path);
    return { path, code, ran: new Uint8Array(code.length) };
  } catch {
    return { path, code: '', ran: undefined };
  }
};

/** Maps what the threads of a campaign executed to the source files in `scope`. */
export const lineCoverageOf = (
  scripts: readonly ExecutedScript[],
  { partOf, included }: CoverageScope,
): LineCoverage => {
  const files: FileCoverage[] = [];
  const unmeasured: string[] = [];
  const unseen = new Set(included);
  const add = ({ path: module, code, ran }: ExecutedScript): void => {
    const sources = sourcesOf(module, code);
    for (const path of [module, ...sources.paths]) unseen.delete(path);
    const partAt = (path: string): string | undefined =>
      partOf(path) ?? (included.includes(module) ? partOf(module) : undefined);
    const wanted = sources.paths.filter((path) => partAt(path) !== undefined);
    if (ran === undefined) unmeasured.push(...wanted.map(shownPath));
    if (ran === undefined || wanted.length === 0) return;
    for (const [path, { lines, places }] of coverageOfModule(code, ran, sources, (at) => partAt(at) === 'protocol')) {
      const [part, executedLines] = [partAt(path), [...lines.values()].filter(Boolean).length];
      if (part && lines.size > 0) files.push({ file: shownPath(path), part, lines: lines.size, executedLines, places });
    }
  };
  for (const script of mergeScripts(scripts)) add(script);
  for (const path of unseen) add(neverLoaded(path));
  return { files: files.sort((a, b) => (a.file < b.file ? -1 : 1)), unmeasured: unmeasured.sort() };
};

const summaryOf = (part: string, files: readonly FileCoverage[]): string => {
  const sum = (of: (file: FileCoverage) => number): number => files.reduce((total, file) => total + of(file), 0);
  const [executed, all] = [sum((file) => file.executedLines), sum((file) => file.lines)];
  const counts = ['unreached', 'defensive', 'explained'].map(
    (kind) => `${sum(({ places }) => places.filter((place) => place.kind === kind).length)} ${kind}`,
  );
  return `  ${part}: ${executed} of ${all} lines (${Math.floor((100 * executed) / all)} %); places: ${counts.join(', ')}`;
};

/** The report for a terminal. It only counts the places that are defensive or explained. */
export const lineCoverageText = ({ files, unmeasured }: LineCoverage): string => {
  const unreached = files.flatMap(({ file, places }) =>
    places
      .filter(({ kind }) => kind === 'unreached')
      .map(({ line, endLine, text }) => `  ${file}:${line}${endLine > line ? `-${endLine}` : ''}  ${text}`),
  );
  const filesOf = (part: string): readonly FileCoverage[] => files.filter((file) => file.part === part);
  const lines = [
    ...(unreached.length === 0 ? [] : ['never ran:', ...unreached]),
    files.length === 0 ? 'line coverage: no source file found; name one with --coverage-include' : 'line coverage:',
    ...[...new Set(files.map(({ part }) => part))].sort().map((part) => summaryOf(part, filesOf(part))),
    ...(unmeasured.length === 0 ? [] : [`  not measured: ${unmeasured.join(', ')}`]),
  ];
  return `${lines.map(printable).join('\n')}\n`;
};
