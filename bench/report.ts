/**
 * Measures Ironkeel beside its peers, and writes the tables and plots of docs/performance.md: `npm run bench:report`.
 * It needs Linux, Redis and etcd, and about 25 minutes. With `--only`, it prints its results and writes nothing.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { assertRedisPrograms, redisPrograms } from '../src/cli/commands/bench/redis-programs.js';
import { wholeFlag } from '../src/system/tools/outcome.js';
import { buildEtcdLoad } from './peers/etcd.js';
import { comparisons } from './report/comparisons.js';
import { growthPlots, growthTable, measureSize, type Size } from './report/growth.js';
import { comparisonTable, type Pair, type Row, rounded, withPart } from './report/table.js';

const pagePath = 'docs/performance.md';
const growthKeys = [100_000, 300_000, 1_000_000];

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    /** Names from `comparisons`, or `growth`, separated by commas. */
    only: { type: 'string' },
  },
});

const roundCount = wholeFlag('--rounds', 1)(flags.rounds);
const names = [...Object.keys(comparisons), 'growth'];
const chosen = flags.only?.split(',') ?? names;
const unknown = chosen.find((name) => !names.includes(name));
if (unknown !== undefined) throw new Error(`--only takes some of ${names.join(', ')}, not "${unknown}"`);

// A missing program should end the run now, and not after ten minutes.
if (flags.only === undefined) {
  await assertRedisPrograms([...redisPrograms, 'redis-cli']);
  buildEtcdLoad();
}

const rounds = new Map<Row, Pair[]>();
for (let round = 1; round <= roundCount; round++) {
  for (const name of chosen) {
    for (const [row, pair] of (await comparisons[name]?.()) ?? []) {
      rounds.set(row, [...(rounds.get(row) ?? []), pair]);
      const [ours, peer] = [pair.ours, pair.peer].map(({ value }) => `${rounded(value)} ${row.unit}`);
      console.error(`Round ${round}: ${row.title}: ${ours}; ${row.peer}: ${peer}`);
    }
  }
}
if (rounds.size > 0) console.log(comparisonTable(rounds));

const sizes: Size[] = [];
for (const keys of chosen.includes('growth') ? growthKeys : []) sizes.push(await measureSize(keys));
if (sizes.length > 0) console.log(`\n${growthTable(sizes)}`);

if (flags.only === undefined) {
  const page = withPart(readFileSync(pagePath, 'utf8'), 'comparisons', comparisonTable(rounds));
  writeFileSync(pagePath, withPart(page, 'growth', growthTable(sizes)));
  for (const { file, svg } of growthPlots(sizes)) writeFileSync(`docs/figures/${file}`, svg);
}
