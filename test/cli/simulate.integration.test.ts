/** `ironkeel simulate` as a command: a campaign that shows nothing never ends with exit code 0. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const json = (stdout: string): Record<string, unknown> =>
  JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as Record<string, unknown>;

/** Loaded into every thread of the command: ends the worker threads, and only them, after a while. */
const endsWorkers =
  'data:text/javascript,import { isMainThread } from "node:worker_threads"; if (!isMainThread) setTimeout(() => process.exit(0), 300);';

/** Says when the command first listens for SIGINT: until then the signal ends it like any program. */
const tellsOfListeners = `data:text/javascript,${encodeURIComponent(`
  process.on('newListener', (event) => {
    if (event === 'SIGINT') queueMicrotask(() => process.stderr.write('it listens'));
  });`)}`;

describe('simulate', () => {
  it('exits with 3 if a worker thread exits unexpectedly', async () => {
    const { code, stderr, stdout } = await bench.startWith({ execArgv: ['--import', endsWorkers] }, [
      ...['simulate', 'lock', '--runs', '20000', '--jobs', '2', '--json'],
    ]).ended;
    expect([code, json(stdout).ok]).toEqual([3, false]);
    expect(stderr).toContain('a simulation worker exited unexpectedly');
  });

  it.runIf(isCampaign)('claims liveness and recovery only if it found no violation', async () => {
    const args = ['simulate', 'lock', '--seed', '5', '--runs', '1', '--thorough'];
    expect((await bench.run(...args)).stdout).toMatch(/all recoverable.*liveness: met/s);
    const { stdout } = await bench.run(...args, '--plant', 'L3', '--no-shrink');
    expect(stdout).toMatch(/crash points: \d+\n.*VIOLATION \(liveness\)/s);
    expect(stdout).not.toContain('liveness: met');
  });

  it('exits with 4 if it runs out of time', async () => {
    const { code, stdout } = await bench.run(
      ...['simulate', 'lock', '--runs', '50000', '--jobs', '2', '--time-limit', '1', '--json'],
    );
    expect([code, json(stdout).complete]).toEqual([4, false]);
  });

  it('exits with 130 if it is interrupted', async () => {
    const command = bench.startWith({ execArgv: ['--import', tellsOfListeners] }, [
      ...['simulate', 'lock', '--runs', '50000', '--jobs', '1'],
    ]);
    await command.printed('it listens');
    // In the midst of its runs, or before them where the machine is slow.
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    command.child.kill('SIGINT');
    expect((await command.ended).code).toBe(130);
  });

  it('gives the same result with one thread and with two', async () => {
    const args = ['simulate', 'lock', '--seed', '5', '--runs', '36', '--steps', '100', '--json'];
    const one = await bench.run(...args, '--jobs', '1');
    const two = await bench.run(...args, '--jobs', '2');
    expect(json(two.stdout)).toEqual(json(one.stdout));
    expect(one.stdout).toMatch(/^coverage: .* [1-9]\d* were mutated$/m);
    expect(one.stdout).toContain('6 light runs, 30 full runs');
  });

  it('starts with light runs, and prints the command that repeats one', async () => {
    const { found } = json(
      (await bench.run(...'simulate lockserv --faults duplicate --seed 1 --jobs 1 --json'.split(' '))).stdout,
    );
    const [{ replay }] = found as [{ replay: string }];
    expect(replay).toContain('--tier light');
    expect(json((await bench.run(...replay.split(' ').slice(1), '--json')).stdout).found).toEqual(found);
  });

  it.runIf(isCampaign)('runs the faults of a network, for a stated simulated time, at a stated rate', async () => {
    const { stdout } = await bench.run(
      ...['simulate', 'ironrsm', '--seed', '1', '--runs', '2', '--network', 'ordered'],
      ...['--simulated-ms', '2000', '--rate', '10', '--jobs', '1', '--json'],
    );
    const { faultsFired, simulatedMs, reached } = json(stdout) as {
      faultsFired: Record<string, number>;
      simulatedMs: number;
      reached: Record<string, number>;
    };
    expect([faultsFired.loss, faultsFired.reorder, faultsFired.crash]).toEqual([0, 0, 0]);
    expect(simulatedMs).toBeGreaterThanOrEqual(4_000);
    // Each request is executed by every replica.
    expect(reached['executed request']).toBeLessThan(400);
  });

  it.each([
    [['lock', '--mutations', '9:1,3:2'], '--mutations takes STEP:SEED pairs with increasing steps'],
    [['lock', '--tier', 'heavy'], '--tier takes light or full'],
    [['lock', '--tier', 'light', '--faults', 'power'], '--faults power needs full runs'],
    [['lock', '--shard', '5/4'], '--shard takes I/N'],
    [['lock', '--network', 'quantum'], 'Unknown network "quantum" in --network'],
    [['lock', '--faults', 'gremlins'], 'Unknown fault "gremlins" in --faults'],
    [['lock', '--faults', 'loss', '--network', 'busy'], '--faults cannot be combined with --network'],
  ] as const)('refuses %j in one sentence', async (args, sentence) => {
    const { code, stderr } = await bench.run('simulate', ...args);
    expect([code, stderr.trim().split('\n').length]).toEqual([2, 1]);
    expect(stderr).toContain(sentence);
  });
});
