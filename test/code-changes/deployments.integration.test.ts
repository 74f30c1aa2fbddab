/** Deployments of a service on real nodes, and what needs no code at all. */

import { cpSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';
import { serve } from '../../src/index.js';
import { divergedSetsIn } from '../../src/node/storage/diverged-sets.js';
import { markDiverged } from '../../src/node/storage/divergence.js';
import { storedIdentity } from '../../src/operations/admin/access/initial-administrators.js';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { beforeEffects, eventually, serviceCluster } from '../service/releases.js';
import { type Form, forms, Project } from './bank.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

let modules = 0;
const counter = (step: string, init = 0): string =>
  bench.file(
    `counter-${++modules}.mjs`,
    `import { S, service } from 'ironkeel';
export default service({ name: 'tally', init: ${init}, requests: {
  add: { args: { n: S.nat }, returns: S.nat, apply: (sum, { n }) => [sum + ${step}, sum + ${step}] } } });`,
  );

const running = async (engine: string, ids: string, module: string, ...flags: string[]) => {
  const cluster = await serviceCluster(bench, engine, 'test', ids);
  const config = cluster.config(counter('n'));
  await cluster.serve(ids, module, ...flags);
  const add = async (n = 1) =>
    Number((await bench.run('client', '--config', config, '--timeout', '60000', 'add', `${n}`)).stdout);
  return { ...cluster, add };
};

// test/service/rollouts.test.ts has this scenario for the default settings of IronRSM and Raft.
it.runIf(isCampaign).each([
  ['wormpaxos', []],
  ['raft', ['--check', 'off']],
  ['ironrsm', ['--check', 'off']],
])(
  '%s %j takes a fix while a member is down, and that member does not bring the old code back',
  async (engine, flags) => {
    const [old, fixed] = [counter('n'), counter('10 * n')];
    const cluster = await running(engine, 'abc', old, ...flags);
    expect(await cluster.add()).toBe(1);
    await cluster.stop('cab');
    await cluster.serve('ab', fixed, ...flags);
    expect(await cluster.add()).toBe(11);
    await cluster.serve('c', old, ...flags);
    await cluster.stop(await cluster.leader());
    expect(await cluster.add()).toBe(21);
  },
);

// Such a node cannot transfer its leadership, so the member returns with the fix.
it.runIf(isCampaign)('nodes that run the protocol take a fix while a member is down', async () => {
  const [old, fixed, flags] = [counter('n'), counter('10 * n'), ['--run', 'protocol']];
  const cluster = await running('raft', 'abc', old, ...flags);
  expect(await cluster.add()).toBe(1);
  await cluster.stop('cab');
  await cluster.serve('ab', fixed, ...flags);
  expect(await cluster.add()).toBe(11);
  await cluster.serve('c', fixed, ...flags);
  await cluster.stop(await cluster.leader());
  expect(await cluster.add()).toBe(21);
});

it('a WAL without a checkpoint replays after an edit of init', async () => {
  const cluster = await running('ironrsm', 'a', counter('n', 5));
  expect(await cluster.add()).toBe(6);
  await cluster.restart('a', counter('n', 500));
  expect(await cluster.add()).toBe(7);
});

/** Its `init` differs from that of the first version, from which a joining node starts. */
const secondVersion = (first: string, declaration: string): string =>
  bench.file(
    `versions-${++modules}.mjs`,
    `import { S, service } from 'ironkeel'; import from from './${basename(first)}';
export default service({ name: 'tally', init: 50, ${declaration}, requests: {
  add: { args: { n: S.nat }, returns: S.nat, apply: (sum, { n }) => [sum + n, sum + n] } } });`,
  );

it.runIf(isCampaign)('a node joins with code that has retired the first version', async () => {
  const first = counter('n');
  const cluster = await running('raft', 'abc', secondVersion(first, 'upgrade: { from }'));
  expect(await cluster.add()).toBe(1);
  await cluster.stop('c');
  rmSync(cluster.data('c'), { recursive: true });
  await cluster.serve('c', secondVersion(first, 'version: 2'), '--join');
  await cluster.stop('a');
  expect(await cluster.add()).toBe(2);
});

it.each([['raft', '--auto-join'], ...campaignOnly(['ironrsm', '--join'])])(
  'a node joins a restored cluster of %s (%s) with code that has retired the version of the backup',
  async (engine, flag) => {
    const first = counter('n');
    const [both, last] = [secondVersion(first, 'upgrade: { from }'), secondVersion(first, 'version: 2')];
    const original = await running(engine, 'a', first);
    expect(await original.add()).toBe(1);
    const backup = join(bench.folder, 'backup');
    expect(await bench.run('snapshot', 'save', '--config', original.config(first), backup)).toMatchObject({ code: 0 });
    await original.stop('a');
    const cluster = await serviceCluster(bench, engine, 'restored');
    for (const id of 'abc')
      expect(await bench.run('snapshot', 'restore', ...cluster.place(id, first), backup)).toMatchObject({ code: 0 });

    // For the founders, the backup is the cluster's data.
    const flags = flag === '--auto-join' ? [flag] : [];
    const founders = [...'abc'].map((id) => cluster.start(id, last, ...flags).ended);
    expect(await Promise.race(founders)).toMatchObject({ code: 2, stderr: expect.stringContaining('at version 1') });
    for (const node of Object.values(cluster.nodes)) node.child.kill('SIGKILL');
    await Promise.all(founders);
    await cluster.serve('abc', both);
    await cluster.reaches(2);

    // Without a majority, the node cannot catch up before it restarts.
    await cluster.stop('bc');
    rmSync(cluster.data('c'), { recursive: true });
    cluster.start('c', last, flag);
    await eventually(() => expect(storedIdentity(cluster.data('c'))?.birth).toBeTruthy());
    await cluster.stop('c');
    await cluster.serve('bc', last);
    await cluster.reaches(2);
    await eventually(async () =>
      expect(await bench.run('status', '--config', cluster.config(last))).toMatchObject({ code: 0 }),
    );
    await cluster.stop('a');
    const added = await bench.run('client', '--config', cluster.config(last), '--timeout', '60000', 'add', '1');
    expect(added.stdout).toBe('2\n');
  },
);

it.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])(
  'the data of %s is saved, restored and audited without its module',
  async (engine) => {
    const [module, journals] = [counter('n'), join(bench.folder, 'journals')];
    const cluster = await running(engine, 'a', module, '--journal', journals);
    expect(await cluster.add(5)).toBe(5);
    const text = readFileSync(module, 'utf8');
    rmSync(module);
    const [live, stopped] = [join(bench.folder, 'backup'), join(bench.folder, 'a.snapshot')];
    const succeeds = async (...words: string[]) => expect(await bench.run(...words)).toMatchObject({ code: 0 });
    await succeeds('snapshot', 'save', '--config', cluster.config(module), live);
    await cluster.stop('a');
    await succeeds('snapshot', 'save', '--data-dir', cluster.data('a'), stopped);
    await succeeds('audit', journals);
    expect(await cluster.start('a', module).ended).toMatchObject({ code: 2, stderr: expect.stringContaining(module) });
    const fresh = await serviceCluster(bench, engine, 'fresh', 'a');
    await succeeds('snapshot', 'restore', ...fresh.place('a', module), live);
    bench.file(module.split('/').at(-1), text);
    await fresh.serve('a', module);
    expect((await bench.run('client', '--config', fresh.config(module), 'add', '1')).stdout).toBe('6\n');
  },
);

it('a node of serve() takes an edit, and its rollback', async () => {
  const cluster = await serviceCluster(bench, 'ironrsm', 'test', 'a');
  const sums: string[] = [];
  for (const module of [counter('n'), counter('10 * n'), counter('n')]) {
    const events: string[] = [];
    const node = await serve(cluster.config(module), {
      node: 'a',
      dataDir: cluster.data('a'),
      traceDir: bench.folder,
      onEvent: ({ event }) => events.push(event),
    });
    onTestFinished(() => node.close());
    sums.push((await bench.run('client', '--config', cluster.config(module), '--timeout=60000', 'add', '1')).stdout);
    await node.close();
    expect(events.filter((event) => event.startsWith('code'))).toEqual([]);
    rmSync(module);
  }
  expect(sums.map(Number)).toEqual([1, 11, 12]);
});

it.each(sized<readonly Form[]>(['raft(api)'], forms))(
  '%s runs no invented request, and loses no ignored write',
  async (form) => {
    const seen = bench.file('seen', '');
    const library = bench.file('set.cjs', 'module.exports = function (o, n) { o.reserve = n; return o; };');
    cpSync(library, join(bench.folder, 'node_modules/set/index.js'));
    const project = new Project(bench, form, await bench.ports(1));
    const config = project.deploy([
      ['const name =', "import { appendFileSync } from 'node:fs'; import set from 'set'; const name ="],
      [
        '/* more */',
        `note: { args: { name }, apply: (s, { name }) => (appendFileSync(${JSON.stringify(seen)}, name + ';'), [s, 'ok']) },
      reserve: { apply: (s) => [set(s, 5), 'ok'] },`,
      ],
    ]);
    await project.start('a', config);
    expect(await project.ask(config, 'reserve')).not.toBe('ok');
    expect(await project.ask(config, 'note real')).toBe('ok');
    expect(readFileSync(seen, 'utf8')).toMatch(/^(real;)+$/);
    await eventually(async () => expect(await project.ask(config, 'reserve')).toContain('in place'));
    await project.node('a').printed('reserve failed with an internal error');
    expect(project.node('a').stderr).not.toContain('codeUnchecked');
  },
);

it.runIf(isCampaign).each(['raft(api)'] as const)(
  'a replica of %s that differed repairs itself, and backs off if it differs again',
  async (form) => {
    const project = new Project(bench, form, await bench.ports(3));
    // The flag stands for a setting of one machine, on which the code depends.
    const config = project.deploy([
      [
        '[add(s, who, amount)',
        "[add(s, who, who === 'di' && amount === 5 && process.argv.includes('--log-level') ? 1 : amount)",
      ],
    ]);
    await Promise.all([project.start('ab', config), project.start('c', config, ['--log-level', 'info'])]);
    let total = 0;
    for (; project.node('c').child.exitCode === null; total += 5)
      expect(await project.ask(config, 'deposit di 5')).toBe('ok');
    const port = () => /"event":"metrics".*?"port":(\d+)/.exec(project.node('c').stderr)?.[1];
    const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port()}/metrics`)).text();
    const flags = ['--metrics', '0'];
    await project.start('c', config, flags);
    expect(await metrics()).toMatch(/^ironkeel_storage_set_aside 0$.*^ironkeel_storage_diverged 1$/ms);
    await project.stop('c');
    // Further repairs today make the backoff outlast this test.
    const directory = join(bench.folder, 'c');
    const [first] = divergedSetsIn(systemDisk, directory);
    for (const copy of '123456') cpSync(join(directory, first), join(directory, first + copy), { recursive: true });
    markDiverged(systemDisk, directory);
    const delayed = project.start('c', config, flags).catch(() => undefined);
    await project.node('c').printed('again after a repair');
    expect(await metrics()).toMatch(/^ironkeel_storage_diverged 8$/m);
    await project.stop('c');
    await delayed;
    await project.start('c', config, ['--repair']);
    await project.stop('a');
    expect([await project.ask(config, 'deposit di 5'), await project.ask(config, 'balance di')]).toEqual([
      'ok',
      `${total + 5}`,
    ]);
    await project.stop('bc');
    expect((await bench.run('status', '--config', config)).stdout).not.toContain('STATE_DIFFERS');
  },
);

// Where results are confirmed, no replica stops. test/confirmation restores such a cluster.
it.runIf(isCampaign)('unconfirmed raft without a majority is restored from one replica', async () => {
  const module = counter(
    'Number(n === 10 && sum >= 5000 && sum < 5100 && process.argv[process.argv.indexOf("--node") + 1] === "b") + n',
  );
  const cluster = await running('raft\nparameters: { confirmResults: false }', 'ab', module, ...beforeEffects);
  expect(await cluster.add(5000)).toBe(5000);
  const stopped = Promise.race([...'ab'].map((id) => cluster.nodes[id].ended));
  await eventually(async () => {
    await bench.run('client', '--config', cluster.config(module), '--timeout=2000', 'add', '10');
    expect(cluster.nodes.a.stderr + cluster.nodes.b.stderr).toContain('STATE_DIFFERS');
  });
  await stopped;
  const [snapshot, fixed] = [join(bench.folder, 'a.snapshot'), counter('n')];
  expect(await bench.run('snapshot', 'save', '--data-dir', cluster.data('a'), snapshot)).toMatchObject({ code: 0 });
  const fresh = await serviceCluster(bench, 'raft', 'fresh', 'a');
  const { code, stdout, stderr } = await bench.run(
    'snapshot',
    'restore',
    ...fresh.place('a', module),
    '--accept-loss',
    snapshot,
  );
  // If b executed the request first, a stopped in the step that would have executed it.
  expect([code, stdout + stderr]).toEqual([0, expect.stringContaining('whatever replica a had not yet executed')]);
  await fresh.serve('a', fixed);
  expect((await bench.run('client', '--config', fresh.config(fixed), '--timeout=60000', 'add', '1')).stdout).toMatch(
    /^5\d\d1$/m,
  );
});
