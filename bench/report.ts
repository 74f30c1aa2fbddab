/**
 * Measures Ironkeel beside its peers, and writes the tables of docs/performance.md: `npm run bench -- report`.
 * It needs Linux, Redis and etcd, and about 35 minutes (docs/guides/benchmark.md).
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { assertRedisPrograms, redisPrograms } from '../src/cli/commands/bench/redis-programs.js';
import { wholeFlag } from '../src/platform/outcome.js';
import { buildEtcdLoad } from './peers/etcd.js';
import { comparisons, headlineComparisons, type Report } from './report/comparisons.js';
import { growthTable, measureSize, type Size } from './report/growth.js';
import { scaleOf } from './report/scale.js';
import { comparisonTable, type Pair, type Row, rounded, withPart } from './report/table.js';

const pagePath = 'docs/performance.md';
const savedPath = `.ironkeel/report-${new Date().toISOString().replace(/\D/g, '').slice(0, 14)}.md`;
const growthKeys = [100_000, 300_000, 1_000_000];

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    /** Multiplies every duration and count. */
    scale: { type: 'string', default: '1' },
    /** Names from `comparisons`, or `growth`, separated by commas. */
    only: { type: 'string' },
    /** Measures only the rates that the README quotes. */
    headline: { type: 'boolean', default: false },
  },
});

const roundCount = wholeFlag('--rounds', 1)(flags.rounds);
const scale = scaleOf(flags.scale);
const names = [...Object.keys(comparisons), 'growth'];
const chosen = flags.only?.split(',') ?? (flags.headline ? headlineComparisons : names);
const unknown = chosen.find((name) => !names.includes(name));
if (unknown !== undefined) throw new Error(`--only takes some of ${names.join(', ')}, not "${unknown}"`);

// A missing program should end the run now, and not halfway through.
if (flags.only === undefined) {
  await assertRedisPrograms([...redisPrograms, 'redis-cli']);
  buildEtcdLoad();
}

if (!existsSync('dist/bundle'))
  throw new Error('dist/bundle is missing, so the nodes would not be the ones that ship; run npm run build');

const rounds = new Map<Row, Pair[]>();
const sizes: Size[] = [];
const failures: string[] = [];

const tables = (): string => [comparisonTable(rounds), growthTable(sizes), ...failures].join('\n\n');

const save = (progress: string): void => {
  console.error(`${Math.round(process.uptime())} s: ${progress}`);
  writeFileSync(savedPath, `${tables()}\n`);
};

const add: Report['add'] = async (row, measure, count = roundCount) => {
  for (let round = 0; round < count; round++) {
    const pair = await measure();
    rounds.set(row, [...(rounds.get(row) ?? []), pair]);
    const [ours, peer] = [pair.ours, pair.peer].map(({ value }) => `${rounded(value)} ${row.unit}`);
    save(`${row.title}: ${ours}; ${row.peer}: ${peer}`);
  }
};

const measureGrowth = async (): Promise<void> => {
  for (const keys of growthKeys.map((count) => Math.ceil(scale * count))) {
    sizes.push(await measureSize(keys));
    save(`${keys} keys`);
  }
};

save(`saving the results in ${savedPath}`);
for (const name of chosen) {
  try {
    await (comparisons[name] ?? measureGrowth)({ scale, headlineOnly: flags.headline, add });
  } catch (error) {
    // The other comparisons are still worth their time.
    console.error(error);
    failures.push(`The comparison ${name} failed, so do not use its rows. Repeat it with --only ${name}.`);
    save(`${name} failed`);
    process.exitCode = 1;
  }
}
console.log(tables());

if (flags.only === undefined && !flags.headline && scale === 1 && failures.length === 0) {
  const page = withPart(readFileSync(pagePath, 'utf8'), 'comparisons', comparisonTable(rounds));
  writeFileSync(pagePath, withPart(page, 'growth', growthTable(sizes)));
}
