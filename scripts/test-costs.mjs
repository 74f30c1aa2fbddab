/** Lists the costliest test files, from the rows that test/setup/costs.ts wrote: `npm run test:costs -- [COUNT]`. */
import { existsSync, readFileSync } from 'node:fs';

const table = '.ironkeel/test-costs.tsv';

const refuse = (message) => {
  console.error(message);
  process.exit(2);
};

const [count = '20'] = process.argv.slice(2);
if (!/^\d+$/.test(count)) refuse(`The number of files must be a whole number, not "${count}".`);
if (!existsSync(table)) refuse(`${table} does not exist. Run some tests first.`);

/** A later run of a file replaces the earlier one. */
const costs = new Map();
for (const line of readFileSync(table, 'utf8').split('\n').filter(Boolean)) {
  const [file, ...fields] = line.split('\t');
  const [own, children, elapsed, processes] = fields.map(Number);
  if (existsSync(file)) costs.set(file, [own + children, children, elapsed, processes]);
}

const tiers = new Map();
for (const [file, cost] of costs) {
  const tier = `all ${/\.(\w+)\.test\.ts$/.exec(file)?.[1] ?? 'unit'} tests`;
  tiers.set(
    tier,
    cost.map((value, i) => value + (tiers.get(tier)?.[i] ?? 0)),
  );
}

const costliestFirst = (rows) => [...rows].sort(([, [a]], [, [b]]) => b - a);
const print = (cells, name) => console.log(`${cells.map((cell) => cell.padStart(12)).join('')}  ${name}`);

print(['CPU s', 'in children', 'elapsed s', 'processes'], 'file');
for (const [name, cost] of [...costliestFirst(costs).slice(0, Number(count)), ...costliestFirst(tiers)])
  print(
    cost.map((value) => value.toFixed(0)),
    name,
  );
