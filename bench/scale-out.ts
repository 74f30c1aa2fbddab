/**
 * Many IronKV groups against one: CPU time per write, and writes per virtual second with equal capacity per node. The
 * clusters take turns, so that a busy machine disturbs both alike. `npm run bench -- scale-out`.
 */
import { parseArgs } from 'node:util';
import { table } from '../src/define/tools/table.js';
import { medianOf } from '../src/tools/bench/median.js';
import { loadedGroups } from './scale-out/loaded-groups.js';

const { values: flags } = parseArgs({
  options: {
    groups: { type: 'string', default: '8' },
    ranges: { type: 'string', default: '2000' },
    rounds: { type: 'string', default: '5' },
    writes: { type: 'string', default: '10000' },
    /** The writes of each group before the first round. Clients learn the ranges from redirects meanwhile. */
    'warm-up': { type: 'string', default: '10000' },
  },
});
const writes = Number(flags.writes);

const subjectOf = async (groups: number, ranges: number) => {
  const run = await loadedGroups(groups, ranges);
  run(groups * Number(flags['warm-up']));
  return { groups, ranges, run, cpuMicros: [] as number[], rates: [] as number[] };
};

const [one, many] = [await subjectOf(1, 1), await subjectOf(Number(flags.groups), Number(flags.ranges))];
for (let round = 0; round < Number(flags.rounds); round++)
  for (const { run, cpuMicros, rates } of [one, many]) {
    const before = process.cpuUsage();
    rates.push((1000 * writes) / run(writes));
    const { user, system } = process.cpuUsage(before);
    cpuMicros.push((user + system) / writes);
  }

const rows = [one, many].map(({ groups, ranges, cpuMicros, rates }) =>
  [groups, ranges, medianOf(cpuMicros), medianOf(rates)].map((figure) => figure.toFixed(0)),
);
process.stdout.write(table(['groups', 'ranges', 'CPU µs per write', 'writes per virtual second'], rows));
const ratioOf = (field: 'cpuMicros' | 'rates'): string => (medianOf(many[field]) / medianOf(one[field])).toFixed(2);
console.log(
  `${many.groups} groups carry ${ratioOf('rates')} times the writes, at ${ratioOf('cpuMicros')} times the CPU time each.`,
);
