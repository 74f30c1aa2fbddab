/**
 * Runs the checks, `npm test`, and then the long tests nearest to a change, for a limited time:
 * `npm run verify -- [--base COMMIT] [--minutes N] [--list]`. It tests the project in the working directory.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { normalize } from 'node:path';
import { parseArgs } from 'node:util';
import { runFile } from './campaign-share/run-file.mjs';
import { rankedTests } from './verify/nearest.mjs';

const nearestCount = 40;
const workers = 2;
const leftOutFile = '.ironkeel/verify-left-out.txt';

/** The lines that git prints, or `undefined` if it fails. */
const git = (...args) => {
  const { status, stdout } = spawnSync('git', ['-c', 'core.quotePath=false', ...args], { encoding: 'utf8' });
  return status === 0 ? stdout.split('\n').filter(Boolean) : undefined;
};

const planOrExit = () => {
  try {
    const { values } = parseArgs({
      options: { base: { type: 'string' }, minutes: { type: 'string', default: '10' }, list: { type: 'boolean' } },
    });
    const minutes = Number(values.minutes);
    if (!(minutes > 0 && minutes <= 1440))
      throw new Error(`--minutes takes a number above 0 and up to 1440, not "${values.minutes}".`);
    const base = values.base ?? git('merge-base', 'HEAD', '@{upstream}')?.[0] ?? 'HEAD~1';
    const tracked = git('diff', '--name-only', base, '--');
    if (tracked === undefined) throw new Error(`git cannot compare with "${base}". Name a commit with --base.`);
    const ranked = rankedTests([...tracked, ...git('ls-files', '--others', '--exclude-standard')].map(normalize));
    const nearest = ranked.slice(0, nearestCount).flatMap(({ file, score }) => (score > 0 ? [file] : []));
    return { base, minutes, list: values.list, nearest, all: ranked.map(({ file }) => file) };
  } catch (error) {
    console.error(error.message);
    return process.exit(2);
  }
};

const runScript = async (name) => {
  const command = `npm run ${name}`;
  const [code] = await once(spawn(command, { shell: true, stdio: ['ignore', 'inherit', 'inherit'] }), 'exit');
  return [command, code === 0 ? 'passed' : 'failed'];
};

const runLongTests = async (files, minutes) => {
  const signal = AbortSignal.timeout(Math.ceil(minutes * 60_000));
  // An exit, unlike a signal's default action, lets `runFile` end the tests' processes.
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => process.exit(130));
  const outcomes = new Map(files.map((file) => [file, 'not started']));
  const waiting = [...files];
  const work = async () => {
    while (waiting.length > 0 && !signal.aborted) {
      const file = waiting.shift();
      outcomes.set(file, await runFile(file, signal, 'test'));
    }
  };
  await Promise.all(Array.from({ length: workers }, work));
  return outcomes;
};

const { base, minutes, list, nearest, all } = planOrExit();
if (list) console.log(nearest.join('\n'));
else {
  const scripts = await Promise.all(['check', 'test'].map(runScript));
  const outcomes = new Map([...scripts, ...(await runLongTests(nearest, minutes))]);
  const leftOut = all.filter((file) => !['passed', 'failed'].includes(outcomes.get(file)));
  mkdirSync('.ironkeel', { recursive: true });
  writeFileSync(leftOutFile, leftOut.map((file) => `${file}\n`).join(''));
  console.log(`\nFor the changes since ${base}:`);
  for (const [name, outcome] of outcomes) console.log(`${outcome.padEnd(12)} ${name}`);
  console.log(`Left out: the campaigns, and ${leftOut.length} of ${all.length} long test files (see ${leftOutFile}).`);
  process.exitCode = [...outcomes.values()].includes('failed') ? 1 : 0;
}
