/** The committed figures, and the comparison of a measurement with them. */
import { readFileSync, writeFileSync } from 'node:fs';

/** One row. `parts` are the functions or directories that make up its value. */
export interface Figure {
  readonly row: string;
  readonly unit: 'calls' | 'files' | 'bytes';
  readonly value: number;
  readonly parts: Readonly<Record<string, number>>;
}

/** A committed row. `node` is a major version, and `run` the measurement that yields the row. */
export interface Recorded extends Figure {
  readonly node: string;
  readonly run: string;
}

const tolerances = { calls: 0.03, files: 0.03, bytes: 0.1 } as const;

/** Smaller parts of a row are not recorded. */
const partShareMin = 0.003;
const partsShownMax = 12;

const tableFile = new URL('table.tsv', import.meta.url);
const partsFile = new URL('functions.tsv', import.meta.url);

const linesOf = (file: URL): readonly (readonly string[])[] =>
  readFileSync(file, 'utf8')
    .split('\n')
    .slice(1, -1)
    .map((line) => line.split('\t'));

const writeLines = (file: URL, lines: readonly (readonly unknown[])[]): void =>
  writeFileSync(file, lines.map((line) => `${line.join('\t')}\n`).join(''));

export const readTable = (): readonly Recorded[] => {
  const allParts = linesOf(partsFile);
  return linesOf(tableFile).map(([node = '', run = '', row = '', value, unit]) => {
    const parts = allParts.filter((part) => part[0] === node && part[1] === row);
    const counts = Object.fromEntries(parts.map(([, , name, count]) => [name, Number(count)]));
    return { node, run, row, value: Number(value), unit: unit as Figure['unit'], parts: counts };
  });
};

export const writeTable = (rows: readonly Recorded[]): void => {
  const sorted = rows.toSorted((a, b) => `${a.node} ${a.row}`.localeCompare(`${b.node} ${b.row}`, 'en'));
  const largeParts = sorted.flatMap(({ node, row, value, parts }) =>
    Object.keys(parts)
      .filter((name) => (parts[name] as number) >= partShareMin * value)
      .sort()
      .map((name) => [node, row, name, parts[name]]),
  );
  const lines = sorted.map(({ node, run, row, value, unit }) => [node, run, row, value, unit]);
  writeLines(tableFile, [['node', 'run', 'row', 'value', 'unit'], ...lines]);
  writeLines(partsFile, [['node', 'row', 'part', 'value'], ...largeParts]);
};

const shown = (count: number): string => count.toLocaleString('en');

/** The parts that moved most in the direction of the whole row. */
export const movedParts = (before: Figure, now: Figure): readonly string[] => {
  const unrecordedMax = Math.floor(partShareMin * before.value);
  const direction = Math.sign(now.value - before.value);
  return Object.keys({ ...before.parts, ...now.parts })
    .map((name) => {
      const was = before.parts[name];
      const is = now.parts[name] ?? 0;
      const change = was === undefined ? Math.max(0, is - unrecordedMax) : is - was;
      const from = was === undefined ? `at most ${shown(unrecordedMax)}` : shown(was);
      return { moved: direction * change, line: `    ${name}: ${shown(is)}, from ${from}` };
    })
    .filter(({ moved }) => moved > 0)
    .sort((a, b) => b.moved - a.moved)
    .slice(0, partsShownMax)
    .map(({ line }) => line);
};

/** The row's value beside the recorded one. */
export const changeOf = (before: Figure | undefined, { row, value, unit }: Figure): string => {
  if (before === undefined) return `${row}: ${shown(value)} ${unit}, and the table has no such row`;
  const percent = (100 * (value / before.value - 1)).toFixed(1);
  return `${row}: ${shown(value)} ${unit}, from ${shown(before.value)} (${value >= before.value ? '+' : ''}${percent}%)`;
};

/** Reports each row beyond its tolerance. A row that fell must be recorded too, or it could grow back. */
export const differences = (recorded: readonly Figure[], measured: readonly Figure[]): readonly string[] => [
  ...measured.flatMap((now) => {
    const before = recorded.find(({ row }) => row === now.row);
    if (before === undefined) return [changeOf(before, now)];
    if (Math.abs(now.value - before.value) <= tolerances[now.unit] * before.value) return [];
    return [[changeOf(before, now), ...movedParts(before, now)].join('\n')];
  }),
  ...recorded.filter(({ row }) => !measured.some((now) => now.row === row)).map(({ row }) => `${row}: not measured`),
];
