/**
 * Runs each new program in test/upgrade/programs/RELEASE under that release. It keeps the data directories that a kill
 * leaves, and the replies that the release gives after it has recovered them.
 *
 *     npm run fixtures:programs -- RELEASE...
 */
import { cpSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { copyData } from './fixtures/copy-data.js';
import { pack } from './fixtures/expected.js';
import { Release } from './fixtures/release.js';
import { releases } from './upgrade/earlier-build.js';
import { commandsOf, programsOf, type Reply, repliesFile } from './upgrade/user-program.js';

/** Starts the nodes, sends each request once, and ends the nodes with `signal`. */
const runOnce = async (release: Release, directory: string, signal: NodeJS.Signals): Promise<readonly Reply[]> => {
  const commands = commandsOf(directory);
  const nodes = commands.nodes.map((args) => release.start(args));
  const failed = Promise.race(nodes.map(({ ended, output }) => ended.then(() => Promise.reject(output.stderr))));
  while (!nodes.every(({ output }) => output.stderr.includes('"event":"ready"')))
    await Promise.race([sleep(20), failed]);
  const replies: Reply[] = [];
  for (const args of commands.requests) {
    const { ended, output } = release.start(args);
    replies.push({ code: await Promise.race([ended, failed]), stdout: output.stdout });
  }
  for (const { child } of nodes) child.kill(signal);
  await Promise.all(nodes.map(({ ended }) => ended));
  if (replies[0]?.code !== 0) throw new Error(`The first request in ${directory}/requests.txt must succeed.`);
  return replies;
};

const record = async (release: Release, name: string, source: string): Promise<void> => {
  const directory = release.temporary(name);
  cpSync(source, directory, { recursive: true });
  // The first requests end up in a checkpoint, and the next ones only in the WAL.
  await runOnce(release, directory, 'SIGTERM');
  await runOnce(release, directory, 'SIGKILL');
  copyData(join(directory, 'data'), release.output(name));
  const replies = [await runOnce(release, directory, 'SIGKILL'), await runOnce(release, directory, 'SIGKILL')];
  console.log(`${source}: ${pack(release.output(name), join(source, 'data'))} bytes`);
  writeFileSync(join(source, repliesFile), `${JSON.stringify(replies, undefined, 1)}\n`);
};

const names = process.argv.slice(2);
if (names.length === 0 || names.some((name) => !Object.hasOwn(releases, name))) {
  console.error(`Name one or more of the releases ${Object.keys(releases).join(', ')}.`);
  process.exit(2);
}
for (const version of names as (keyof typeof releases)[]) {
  const release = await Release.build(releases[version]);
  try {
    for (const { name, source } of programsOf(version))
      if (!existsSync(join(source, repliesFile))) await record(release, name, source);
  } finally {
    await release.close();
  }
}
