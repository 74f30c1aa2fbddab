/**
 * Measures Ironkeel beside its peers, and writes the tables of docs/performance.md: `npm run bench -- report`.
 * It needs Linux, Redis, etcd and PostgreSQL, and about 45 minutes (bench/README.md).
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { assertRedisPrograms, redisPrograms } from '../src/cli/commands/bench/redis-programs.js';
import { wholeFlag } from '../src/platform/outcome.js';
import { buildEtcdLoad } from './peers/etcd.js';
import { findPostgres } from './peers/postgres.js';
import { comparisons, furtherComparisons, type Report } from './report/comparisons.js';
import { growth } from './report/growth.js';
import { scaleOf } from './report/scale.js';
import { services } from './report/services.js';
import { comparisonTable, type Pair, type Row, rounded, withPart } from './report/table.js';

const pagePath = 'docs/performance.md';
const savedPath = `.ironkeel/report-${new Date().toISOString().replace(/\D/g, '').slice(0, 14)}.md`;

/** A ratio of fewer rounds does not repeat. */
const publishedRoundsMin = 5;

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: String(publishedRoundsMin) },
    /** Multiplies every duration and count. */
    scale: { type: 'string', default: '1' },
    /** Names from `comparisons`, `growth` or `services`, separated by commas. */
    only: { type: 'string' },
  },
});

const rounds = wholeFlag('--rounds', 1)(flags.rounds);
const scale = scaleOf(flags.scale);

/** The tables of the page, by the names that mark them. */
const parts = Object.entries({ comparisons, growth: { growth }, services: { services } }).map(([mark, runs]) => ({
  mark,
  runs: new Map(Object.entries(runs)),
  rows: new Map<Row, Pair[]>(),
}));

const names = parts.flatMap(({ runs }) => [...runs.keys()]);
const chosen = flags.only?.split(',') ?? names.filter((name) => !furtherComparisons.includes(name));
const unknown = chosen.find((name) => !names.includes(name));
if (unknown !== undefined) throw new Error(`--only takes some of ${names.join(', ')}, not "${unknown}"`);

// A missing program should end the run now, and not halfway through.
if (flags.only === undefined) {
  await assertRedisPrograms([...redisPrograms, 'redis-cli']);
  buildEtcdLoad();
  findPostgres();
}

if (!existsSync('dist/bundle'))
  throw new Error('dist/bundle is missing, so the nodes would not be the ones that ship; run npm run build');

const failed: string[] = [];

const tables = (): string =>
  [
    ...parts.flatMap(({ rows }) => (rows.size > 0 ? comparisonTable(rows) : [])),
    ...failed.map((name) => `The comparison ${name} failed, so do not use its rows. Repeat it with --only ${name}.`),
  ].join('\n\n');

const save = (progress: string): void => {
  console.error(`${Math.round(process.uptime())} s: ${progress}`);
  writeFileSync(savedPath, `${tables()}\n`);
};

const reportTo = (rows: Map<Row, Pair[]>): Report => ({
  scale,
  rounds,
  record: (row, pair) => {
    rows.set(row, [...(rows.get(row) ?? []), pair]);
    const [ours, peer] = [pair.ours, pair.peer].map(({ value }) => `${rounded(value)} ${row.unit}`);
    save(`${row.title}: ${ours}; ${row.peer}: ${peer}`);
  },
});

save(`saving the results in ${savedPath}`);
for (const name of chosen) {
  try {
    for (const { runs, rows } of parts) await runs.get(name)?.(reportTo(rows));
  } catch (error) {
    // The other comparisons are still worth their time.
    console.error(error);
    failed.push(name);
    save(`${name} failed`);
    process.exitCode = 1;
  }
}
console.log(tables());

/** Whether a comparison has given the page exactly the rows that it shows. */
const isAsPublished = (name: string): boolean =>
  furtherComparisons.includes(name) ? !chosen.includes(name) : chosen.includes(name) && !failed.includes(name);

for (const { mark, runs, rows } of parts)
  if (scale === 1 && rounds >= publishedRoundsMin && runs.keys().every(isAsPublished))
    writeFileSync(pagePath, withPart(readFileSync(pagePath, 'utf8'), mark, comparisonTable(rows)));
