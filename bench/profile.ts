/**
 * Splits CPU time by the parts of Ironkeel: `npm run bench -- profile FOLDER… --from 12` sums the CPU profiles in
 * each folder, without their first 12 seconds, or whole. `ironkeel bench … --profile FOLDER` writes those of nodes;
 * for that of the clients, run it by `node --cpu-prof --cpu-prof-dir FOLDER bin/ironkeel.js`.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { table } from '../src/define/tools/table.js';
import { unbundled } from './profile/bundle.js';
import { type Profile, parts, sharesOf } from './profile/shares.js';

const { values, positionals: folders } = parseArgs({
  allowPositionals: true,
  options: { from: { type: 'string', default: '0' } },
});

const refuse = (sentence: string): never => {
  console.error(sentence);
  process.exit(2);
};

const profilesIn = (folder: string): readonly Profile[] =>
  (existsSync(folder) ? readdirSync(folder) : [])
    .filter((name) => name.endsWith('.cpuprofile'))
    .map((name) => unbundled(JSON.parse(readFileSync(join(folder, name), 'utf8')) as Profile));

const percent = (share = 0): string => (100 * share).toFixed(0);

const rowOf = (folder: string): readonly string[] => {
  const { byPart, byFunction } = sharesOf(profilesIn(folder), 1000 * Number(values.from));
  if (byPart.size === 0) refuse(`${folder} has no CPU profile of more than ${values.from} seconds.`);
  const largest = [...byFunction].slice(0, 3).map(([name, share]) => `${name} ${percent(share)}`);
  return [folder, ...parts.map((part) => percent(byPart.get(part))), largest.join(', ')];
};

if (folders.length === 0) refuse('Name the folders that `ironkeel bench … --profile FOLDER` wrote.');
if (!(Number(values.from) >= 0)) refuse(`--from takes seconds, and not "${values.from}".`);
process.stdout.write(table(['% of', ...parts, 'largest functions'], folders.map(rowOf)));
