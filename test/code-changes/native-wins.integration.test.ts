/**
 * Real nodes whose stored copy of a build differs from the build itself, in a way that no recording or sample shows.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { eventually, serviceCluster } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const rare = 77_777;

/** The nodes that get the new release also get this flag of Node.js. It stands for anything that a recording misses. */
const unrecorded = ['--stack-trace-limit=11'];

/** `put` keeps its number so deep in the state that a comparison all but never samples it. `show` replies with it. */
const release = (name: string): string =>
  bench.file(
    `${name}.mjs`,
    `import { S, service } from 'ironkeel';
const wrap = (n, depth) => (depth === 0 ? n : [[], [], [], [], [], [], [], wrap(n, depth - 1)]);
const unwrap = (box) => (Array.isArray(box) ? unwrap(box[7]) : box);
const { stackTraceLimit } = Error;
const kept = (n) => (n === ${rare} && stackTraceLimit === 11 ? 1 : n);
export default service({ name: 'vault', init: { box: wrap(0, 14), shows: 0 }, requests: {
  put: { args: { n: S.nat }, apply: (s, { n }) => [{ ...s, box: wrap(kept(n), 14) }, 'ok'] },
  show: { returns: S.nat, apply: (s) => [{ ...s, shows: s.shows + 1 }, unwrap(s.box)] },
  touch: { apply: (s) => [{ ...s, shows: s.shows + 1 }, 'ok'] },
  name: { returns: S.text(8), read: () => '${name}' },
} });`,
  );

/** The module's path ends its line of the configuration, so `settings` can follow it. */
const deploying = async (engine: string, settings = '') => {
  const old = release('old') + settings;
  const next = release('next') + settings;
  const run = { execArgv: [] as readonly string[] };
  const cluster = await serviceCluster(bench, engine, 'test', 'abc', run);
  const ask = async (line: string, timeoutMs = 60_000, config = cluster.config(old)) =>
    (await bench.run('client', '--config', config, `--timeout=${timeoutMs}`, ...line.split(' '))).stdout.trim();
  const deploy = async (ids: string, signal: NodeJS.Signals = 'SIGTERM') => {
    for (const id of ids) {
      await cluster.stop(id, signal);
      run.execArgv = unrecorded;
      await cluster.serve(id, next);
      run.execArgv = [];
      expect(await ask('touch')).toBe('ok');
    }
  };
  /** Waits until c has executed every request so far, with the code that it runs now. */
  const caughtUp = () =>
    eventually(async () => expect((await cluster.rows()).map(({ lag }) => lag?.value)).toEqual([0, 0, 0]));
  const showUntilStopped = async (ids: string) => {
    const hasEnded = (id: string): boolean => cluster.nodes[id].child.exitCode !== null;
    await eventually(async () => {
      await ask('show', 1000);
      expect([...ids].every(hasEnded) || hasEnded('c')).toBe(true);
    });
    expect(cluster.nodes.c.stderr).not.toContain('STATE_DIFFERS');
    for (const id of ids) {
      const stderr = expect.stringMatching(/STATE_DIFFERS.*ran the build itself.*--repair.*restore a new cluster/);
      expect(await cluster.nodes[id].ended).toMatchObject({ code: 1, stderr });
    }
  };
  return { ...cluster, old, next, ask, deploy, caughtUp, showUntilStopped };
};

const founded = async (engine: string) => {
  // Where results are confirmed, a stored copy counts like any other replica.
  const cluster = await deploying(engine, '\nparameters: { confirmResults: false }');
  await cluster.serve('abc', cluster.old);
  await Promise.all([...'abc'].map((id) => cluster.nodes[id].printed('"event":"quota"')));
  await cluster.passesFirstSwitch('abc');
  expect(await cluster.ask('put 5')).toBe('ok');
  return cluster;
};

it.each([
  ['raft', 'after the switch and a restart'],
  ...campaignOnly(
    ['ironrsm', 'before the switch'],
    ['raft', 'before the switch'],
    ['ironrsm', 'after the switch and a restart'],
    ['wormpaxos', 'before the switch'],
  ),
])('on %s, two stored copies stop %s, and a new cluster is restored from the third replica', async (engine, when) => {
  const cluster = await founded(engine);
  await cluster.deploy('ab');
  expect(await cluster.ask(`put ${rare}`)).toBe('ok');
  if (when !== 'before the switch') {
    await cluster.caughtUp();
    await cluster.deploy('c');
    await eventually(async () => expect(await cluster.ask('name')).toBe('next'));
    // The reply shows only that the leader has switched.
    await cluster.caughtUp();
    await cluster.deploy('ab', 'SIGKILL');
  }
  await cluster.showUntilStopped('ab');
  const snapshot = join(bench.folder, 'c.snapshot');
  expect(await bench.run('snapshot', 'save', '--data-dir', cluster.data('c'), snapshot)).toMatchObject({ code: 0 });
  await cluster.stop('c');
  const fresh = await serviceCluster(bench, engine, 'fresh', 'a');
  expect(
    await bench.run('snapshot', 'restore', ...fresh.place('a', cluster.next), '--accept-loss', snapshot),
  ).toMatchObject({
    code: 0,
  });
  await fresh.serve('a', cluster.next);
  expect(await cluster.ask('show', 60_000, fresh.config(cluster.next))).toBe(`${rare}`);
});

it.runIf(isCampaign).each(['ironrsm', 'raft'])(
  'on %s, one stored copy stops, and --repair brings it back',
  async (engine) => {
    const cluster = await founded(engine);
    await cluster.deploy('a');
    expect(await cluster.ask(`put ${rare}`)).toBe('ok');
    await cluster.showUntilStopped('a');
    await cluster.serve('a', cluster.old, '--repair');
    await cluster.stop('b');
    expect(await cluster.ask('show')).toBe(`${rare}`);
    expect(existsSync(join(cluster.data('a'), 'copied.json'))).toBe(false);
  },
);
