/** A campaign of the lock on three workers, of which one is killed while the server restarts. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type Bench, lastJson } from '../command-line.js';
import type { NatsServer } from './nats-server.js';
import { type Wrapping, wrappedLock } from './wrapped-lock.js';

/** The size of the campaign. */
export interface Size {
  readonly seeds: number;
  readonly steps: number;
  readonly selfTests: NonNullable<Wrapping['selfTests']>;
}

const linesOf = (path: string): readonly Record<string, unknown>[] =>
  readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, unknown>);

/** Expects exactly the results of a local run. Returns the times of the surviving workers and of the server. */
export const surviveFailures = async (bench: Bench, server: NatsServer, { seeds, steps, selfTests }: Size) => {
  const path = (name: string): string => join(bench.folder, name);
  const [holder, restarted, remote, local] = [path('holder'), path('restarted'), path('remote'), path('local')];
  // The middle seed names its worker, and waits for the restart. The campaign thus cannot end before the failures.
  const module = wrappedLock(bench, 'lock.mjs', {
    beforeRun: `if (seed === ${seeds / 2} && !fs.existsSync('${holder}')) {
      fs.writeFileSync('${holder}.new', String(process.ppid));
      fs.renameSync('${holder}.new', '${holder}');
    }
    while (seed === ${seeds / 2} && !fs.existsSync('${restarted}')) await new Promise((go) => setTimeout(go, 100))`,
    afterRun: `if (process.env.RESULTS) fs.appendFileSync(process.env.RESULTS, JSON.stringify(result) + '\\n')`,
    selfTests,
  });
  // Faults of the disk would double the cost of such short runs.
  const flags = `${module} --seed 1 --runs ${seeds} --steps ${steps} --faults loss,duplicate,delay,reorder,partition`;
  const workers = [1, 2, 3].map(() => bench.start(...server.words(`work --module ${module} --jobs 1 --json`)));
  await Promise.all(workers.map((worker) => worker.printed('Waiting for campaigns')));
  await server.succeed(`submit simulate ${flags} --name nightly --ack-wait 4`);
  const watching = server.watch(`nightly --results ${remote}`);

  await expect.poll(() => existsSync(holder) && existsSync(remote), { timeout: 1_500_000 }).toBe(true);
  const victim = workers.find(({ child }) => child.pid === Number(readFileSync(holder, 'utf8')));
  await server.kill();
  expect(victim?.child.kill('SIGKILL')).toBe(true);
  await server.resume();
  bench.file('restarted', '');

  const watched = await watching;
  const serverCpuSeconds = server.cpuSeconds();
  expect(watched.json).toMatchObject({ status: 'finished', complete: true, results: seeds, runs: seeds, crashed: [] });
  expect(watched.stderr).toContain('Reconnected to');
  const survivors = workers.filter((worker) => worker !== victim);
  await Promise.all(survivors.map((worker) => worker.printed('Campaign nightly is finished')));
  for (const { child } of survivors) child.kill('SIGTERM');
  const ended = await Promise.all(survivors.map((worker) => worker.ended));
  expect(ended.map(({ code }) => code)).toEqual([0, 0]);

  const words = ['simulate', ...flags.split(' '), '--no-guidance', '--jobs', '1', '--json'];
  const alone = await bench.startWith({ env: { RESULTS: local } }, words).ended;
  const { command: _command, ...sums } = lastJson(alone.stdout);
  expect(watched).toMatchObject({ code: alone.code, json: sums });
  const results = linesOf(remote);
  expect(results).toHaveLength(seeds);
  expect(results.map(({ value }) => value)).toEqual(linesOf(local).map((result) => ({ result })));
  expect(results[seeds / 2 - 1]?.worker).not.toMatch(new RegExp(`/${victim?.child.pid}$`));
  return { watched: watched.json, workers: ended.map(({ stdout }) => lastJson(stdout)), serverCpuSeconds };
};
