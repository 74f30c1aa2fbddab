/**
 * Writes the tables of docs/plants.md from the built plants: `node scripts/plants-table.mjs`. With `--check` it changes
 * nothing, and exits with 1 if the tables are out of date.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isOfHostAlone, kindOf } from '../dist/src/checks/plants/plant.js';
import { plants } from '../dist/src/cli/plants/plants.js';

const document = fileURLToPath(new URL('../docs/plants.md', import.meta.url));

const line = (cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;

const checksOf = (plant) => plant.checks.join(' or ');

const sections = [
  {
    kind: 'bug',
    title: 'bugs',
    head: ['ID', 'Bug', 'Check', 'Planted in', 'Seen in'],
    cells: (p) => [`${p.id}${isOfHostAlone(p) ? ' †' : ''}`, p.title, checksOf(p), p.planted, p.seenIn],
  },
  {
    kind: 'control',
    title: 'controls',
    head: ['ID', 'Change', 'Planted in'],
    cells: (p) => [p.id, p.title, p.planted],
  },
  {
    kind: 'check fault',
    title: 'check faults',
    head: ['ID', 'Fault', 'Planted in', 'Hides'],
    cells: (p) => [p.id, p.title, p.planted, `${p.breaks} from ${checksOf(p)}`],
  },
];

const tables = Object.entries(plants).flatMap(([system, list]) =>
  sections.flatMap(({ kind, title, head, cells }) => {
    const rows = list
      .filter((plant) => kindOf(plant) === kind)
      .sort((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }))
      .map(cells);
    if (rows.length === 0) return [];
    return [`### ${system}: ${title}`, [head, head.map(() => '---'), ...rows].map(line).join('\n')];
  }),
);

const all = Object.values(plants).flat();
const counts = sections.map(({ kind, title }) => `${all.filter((plant) => kindOf(plant) === kind).length} ${title}`);
const content = [`There are ${counts[0]}, ${counts[1]} and ${counts[2]}.`, ...tables].join('\n\n');

const text = readFileSync(document, 'utf8');
const marks = ['<!-- plants: begin -->', '<!-- plants: end -->'];
const [begin, end] = marks.map((mark) => text.indexOf(mark));
if (begin < 0 || end < begin) throw new Error(`${document} lacks the marks ${marks.join(' and ')}`);
const current = `${text.slice(0, begin + marks[0].length)}\n\n${content}\n\n${text.slice(end)}`;

if (!process.argv.includes('--check')) writeFileSync(document, current);
else if (current !== text) {
  console.error('The tables of docs/plants.md are out of date: run "npm run build && node scripts/plants-table.mjs".');
  process.exitCode = 1;
}
