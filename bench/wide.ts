/**
 * Measures the CPU time of each feature through each interface at two sizes: `npm run bench -- wide`. It names each row
 * whose cost grows faster than its input, and then exits with 1. It needs Linux (docs/performance.md).
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { scaleOf } from './report/scale.js';
import { peerSuites, suites } from './wide/suites.js';
import { costTable, outgrown, type Result } from './wide/table.js';

const { values: flags } = parseArgs({
  options: {
    /** Names from `suites` and `peerSuites`, separated by commas. By default, all but the peers. */
    only: { type: 'string' },
    /** A regular expression for the names of features. */
    features: { type: 'string', default: '' },
    /** Multiplies all sizes, and the length of a round. */
    scale: { type: 'string', default: '1' },
    /** The executable file of another build. */
    bin: { type: 'string' },
    /** The directory into which each node writes a CPU profile. */
    profile: { type: 'string' },
  },
});

const all = { ...suites, ...peerSuites };
const chosen = (flags.only?.split(',') ?? Object.keys(suites)).map((name) => {
  const suite = all[name];
  if (suite === undefined) throw new Error(`--only takes some of ${Object.keys(all).join(', ')}, not "${name}"`);
  return suite;
});
const nodes = { ...(flags.bin !== undefined && { bin: resolve(flags.bin) }), profileDir: flags.profile };
const options = { scale: scaleOf(flags.scale), features: new RegExp(flags.features), nodes };

const results: Result[] = [];
for (const { api, store, measure } of chosen) {
  for (const cost of await measure(options)) results.push({ ...cost, api, store });
  console.error(`${Math.round(process.uptime())} s: ${api} on ${store}`);
}
if (results.length === 0) throw new Error(`--features "${flags.features}" matches no feature of these suites`);

const findings = outgrown(results.filter(({ store }) => store !== 'Peer'));
console.log([costTable(results), ...findings].join('\n\n'));
if (findings.length > 0) process.exitCode = 1;
