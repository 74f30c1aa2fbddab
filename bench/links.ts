/** Compares three real nodes with three of etcd, across emulated zones and regions. */
import { spawnSync } from 'node:child_process';
import { Command, InvalidArgumentError } from 'commander';
import { type Builds, type Measurement, measure, targets } from './links/measure.js';
import { isolate, type Link } from './links/network.js';
import { type Row, rows } from './links/scenarios.js';
import { earlierBuild, lastRelease } from './upgrade/earlier-build.js';

interface Flags extends Partial<Link> {
  readonly rows: readonly string[];
  readonly systems: readonly string[];
  readonly earlier: readonly string[];
  readonly syncMs?: number;
  readonly keys: boolean;
  readonly json: boolean;
}

const listOf =
  (known: readonly string[]) =>
  (text: string): readonly string[] => {
    if (text.split(',').every((name) => known.includes(name))) return text.split(',');
    throw new InvalidArgumentError(`Choose from ${known.join(', ')}.`);
  };

const between =
  (min: number, max: number) =>
  (text: string): number => {
    if (Number(text) >= min && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`Give a number from ${min} to ${max}.`);
  };

const command = new Command('npm run bench -- links')
  .option('--rows <names>', 'the situations', listOf(Object.keys(rows)), Object.keys(rows))
  .option('--systems <names>', Object.keys(targets).join(', '), listOf(Object.keys(targets)), [
    'etcd',
    'ironrsm',
    'raft',
  ])
  .option('--keys', "encrypt and authenticate Ironkeel's traffic", false)
  .option('--earlier <names>', 'which of a, b, c and library run the last release', listOf([...'abc', 'library']), [])
  .option('--rtt-ms <number>', "replaces the rows' round trip", between(0, 1000))
  .option('--mbit <number>', 'replaces their rate', between(1, 10_000))
  .option('--loss-percent <number>', 'replaces their loss', between(0, 50))
  .option('--reorder-percent <number>', 'replaces their reordering', between(0, 50))
  .option('--sync-ms <number>', 'replaces what they add to each sync', between(0, 1000))
  .option('--json', 'print one object for each run', false)
  .parse();
const { rows: names, systems, earlier, keys, json, syncMs, ...overrides } = command.opts<Flags>();
if (systems.includes('etcd') && spawnSync('etcd', ['--version']).error !== undefined)
  command.error('etcd is not installed: install it, or pass --systems ironrsm,raft.', { exitCode: 2 });
const selected = Object.entries(rows)
  .filter(([name]) => names.includes(name))
  .map(([name, row]): [string, Row] => [
    name,
    { ...row, link: { ...row.link, ...overrides }, syncMs: syncMs ?? row.syncMs },
  ]);
if (selected.some(([, row]) => row.syncMs) && spawnSync('strace', ['-V']).error !== undefined)
  command.error('strace is not installed: install it, or pass --sync-ms 0.', { exitCode: 2 });
const release = earlier.length > 0 ? earlierBuild(lastRelease) : undefined;
isolate();

const builds: Builds = {
  binOf: (id) => (earlier.includes(id) ? release?.bin : undefined),
  library: () => (release && earlier.includes('library') ? release.load('src/index.js') : import('../src/index.js')),
};

const describe = ({ link: { rttMs, mbit, lossPercent, reorderPercent }, syncMs }: Row): string =>
  [
    `${rttMs} ms`,
    mbit && `${mbit} Mbit/s`,
    lossPercent && `${lossPercent}% loss`,
    reorderPercent && `${reorderPercent}% reordered`,
    syncMs && `syncs of ${syncMs} ms`,
  ]
    .filter(Boolean)
    .join(', ');

const printLine = (...cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`);

const printRow = (name: string, row: Row, runs: readonly Measurement[]): void => {
  const print = (figure: string, values: readonly (number | undefined)[]): void =>
    printLine(name, describe(row), figure, ...values.map((n) => (n === undefined ? 'failed' : `${+n.toPrecision(3)}`)));
  for (const figure of new Set(runs.flatMap(({ figures }) => Object.keys(figures))))
    print(
      figure,
      runs.map(({ figures }) => figures[figure]),
    );
  const notable = [
    ['failedCalls', 0, 'failed calls'],
    ['elections', 0, 'elections'],
    ['latePercent', 10, 'packets delayed by an overloaded machine %'],
  ] as const;
  for (const [field, usualMax, figure] of notable)
    if (runs.some((run) => run[field] > usualMax))
      print(
        figure,
        runs.map((run) => run[field]),
      );
};

if (!json) {
  printLine('Row', 'Link', 'Figure', ...systems);
  console.log(`${'|---'.repeat(3 + systems.length)}|`);
}
for (const [name, row] of selected) {
  const runs: Measurement[] = [];
  for (const system of systems) {
    const run = await measure({ system, ...targets[system], keys }, row, builds);
    runs.push(run);
    if (json) console.log(JSON.stringify({ row: name, system, link: row.link, syncMs: row.syncMs, ...run }));
    if (run.error === undefined) continue;
    console.error(`${name} failed on ${system}: ${run.error}`);
    process.exitCode = 1;
  }
  if (!json) printRow(name, row, runs);
}
