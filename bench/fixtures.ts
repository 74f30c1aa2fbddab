/**
 * Writes the fixtures of one release to test/upgrade/earlier/NAME: every file format, as a build of that commit writes
 * it, together with what that build reads back. CONTRIBUTING.md says when to run it.
 *
 *     npm run fixtures -- COMMIT [--name NAME] [--only PART,...] [--systems SYSTEM,...]
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { packageRoot } from '../src/platform/package-root.js';
import { writeCheckpoints, writeCounterexamples } from './fixtures/checker-files.js';
import { writeConditionalFormats } from './fixtures/conditional-formats.js';
import { writeDataDirectories } from './fixtures/data-directories.js';
import { type Expected, pack } from './fixtures/expected.js';
import { writeJournals, writeNodeTraces } from './fixtures/recordings.js';
import { Release } from './fixtures/release.js';
import { writeSavedRuns } from './fixtures/saved-runs.js';
import { writeTextFiles } from './fixtures/text-files.js';
import { writeTlaCheckpoints } from './fixtures/tla-checkpoints.js';
import { writeDatagrams } from './fixtures/wire.js';

/** `systems` limits the data directories to those of the named systems. */
type Part = (release: Release, systems: readonly string[] | undefined) => Promise<Partial<Expected>>;

const parts: Readonly<Record<string, Part>> = {
  data: writeDataDirectories,
  conditional: writeConditionalFormats,
  journals: writeJournals,
  traces: writeNodeTraces,
  counterexamples: writeCounterexamples,
  checkpoints: writeCheckpoints,
  tla: writeTlaCheckpoints,
  runs: writeSavedRuns,
  text: writeTextFiles,
  wire: writeDatagrams,
};

const fail = (message: string): never => {
  console.error(message);
  process.exit(2);
};

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { name: { type: 'string' }, only: { type: 'string' }, systems: { type: 'string' } },
});
const commit = positionals[0] ?? fail('Name a commit: npm run fixtures -- COMMIT [--name NAME] [--only PART,...]');
const chosen = values.only?.split(',') ?? Object.keys(parts);
for (const name of chosen)
  if (!Object.hasOwn(parts, name)) fail(`--only takes ${Object.keys(parts).join(', ')}, and not "${name}".`);
const target = join(packageRoot, 'test', 'upgrade', 'earlier', values.name ?? commit);
if (existsSync(target)) fail(`${target} already exists. Fixtures of a release never change: choose another --name.`);

const release = await Release.build(commit);
try {
  const expected: Expected = { commit: release.commit };
  for (const name of chosen) {
    console.log(name);
    Object.assign(expected, await parts[name]?.(release, values.systems?.split(',')));
  }
  writeFileSync(release.output('expected.json'), `${JSON.stringify(expected, undefined, 1)}\n`);
  console.log(`${target}: ${pack(release.output(''), target)} bytes`);
} finally {
  await release.close();
}
