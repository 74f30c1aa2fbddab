/** Runs one test file, by default at campaign size, and removes its processes and temporary files. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const vitest = fileURLToPath(new URL('../../node_modules/vitest/vitest.mjs', import.meta.url));

/** A process can end at any moment. */
const unlessGone = (action) => {
  try {
    return action();
  } catch (error) {
    if (error.code === 'ESRCH' || error.code === 'ENOENT') return undefined;
    throw error;
  }
};

/** Empty without Linux's /proc. */
const descendantsOf = (root) => {
  const pids = (existsSync('/proc/self/stat') ? readdirSync('/proc') : []).map(Number).filter(Number.isInteger);
  const parentOf = (pid) => Number(/^.*\) \S (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, 'utf8'))?.[1]);
  const parents = pids.map((pid) => [pid, unlessGone(() => parentOf(pid))]);
  const found = new Set([root]);
  for (const known of found) for (const [pid, parent] of parents) if (parent === known) found.add(pid);
  return [...found].slice(1);
};

/** Kills the child's process group, and the descendants that a test has put into other groups. */
const killAll = ({ pid, exitCode, signalCode }) => {
  if (pid === undefined) return;
  const descendants = exitCode === null && signalCode === null ? descendantsOf(pid) : [];
  for (const target of [-pid, ...descendants]) unlessGone(() => process.kill(target, 'SIGKILL'));
};

/** Resolves to `passed`, `failed`, `skipped` (no test ran) or `cut off` (by `signal`). */
export const runFile = async (file, signal, mode = 'campaign') => {
  console.log(`Running ${file}`);
  const scratch = mkdtempSync(join(tmpdir(), 'campaign-'));
  // Some tests run a program as another user, who must reach the directories that the test gives it.
  chmodSync(scratch, 0o711);
  const report = join(scratch, 'report.json');
  // Without --bail, a cut-off would hide a failure earlier in the file.
  const flags = [`--mode=${mode}`, '--bail=1', '--reporter=default', '--reporter=json', `--outputFile.json=${report}`];
  const child = spawn(process.execPath, [vitest, 'run', file, ...flags], {
    detached: true,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...process.env, TMPDIR: scratch },
  });
  const kill = () => killAll(child);
  signal.addEventListener('abort', kill);
  process.on('exit', kill);
  try {
    const [code] = await once(child, 'exit');
    if (code === null && signal.aborted) return 'cut off';
    if (code !== 0 || !existsSync(report)) return 'failed';
    return JSON.parse(readFileSync(report, 'utf8')).numPassedTests > 0 ? 'passed' : 'skipped';
  } finally {
    signal.removeEventListener('abort', kill);
    process.off('exit', kill);
    kill();
    rmSync(scratch, { recursive: true, force: true, maxRetries: 5 });
  }
};
