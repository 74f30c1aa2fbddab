/** What only a real node shows of a service's versions and failing requests. rollouts.test.ts has the rest. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { eventually, serviceCluster } from './releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const first = `import { S, service } from 'ironkeel';
const v1 = service({ name: 'sum', init: 0, requests: {
  add: { args: { n: S.int(0, 1e6) }, returns: S.nat, apply: (sum, { n }) => [sum + n, sum + n] } } });`;

const second = (migrate: string) => `${first}
export default service({ name: 'sum', init: { cents: 0 }, upgrade: { from: v1, migrate: ${migrate} }, requests: {
  add: { args: { n: S.int(0, 1e6) }, returns: S.nat, apply: ({ cents }, { n }) => [{ cents: cents + 100 * n }, cents / 100 + n] },
  cents: { returns: S.nat, read: ({ cents }) => cents } } });`;

const inCents = '(sum) => ({ cents: 100 * sum })';

const clientOf = async (config: string) => {
  const client = await connect(config, { timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  return client;
};

/** The crash note describes a process, and holds no data. One that ends in order removes it. */
const filesIn = (directory: string) =>
  readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name !== 'crash-note')
    .map(({ name }) => [name, readFileSync(`${directory}/${name}`, 'base64')]);

it('a node logs the stack of a failed migration without its data, and old code leaves switched data alone', async () => {
  const v1 = bench.file('v1.mjs', `${first}\nexport default v1;`);
  const broken = bench.file('broken.mjs', second(`() => { throw new Error('too rich'); }`));
  const v2 = bench.file('v2.mjs', second(inCents));
  const cluster = await serviceCluster(bench, 'ironrsm', 'test', 'a');
  await cluster.serve('a', v1);
  const old = await clientOf(cluster.config(v1));
  expect(await old.add({ n: 987 })).toBe(987);

  await cluster.restart('a', broken);
  await eventually(async () => expect(await cluster.status()).toContain('cannot migrate'));
  await cluster.nodes.a.printed('at Object.migrate');
  await cluster.nodes.a.printed('"event":"serviceBlocked"');
  expect(cluster.nodes.a.stderr).not.toContain('too rich');

  await cluster.restart('a', v2);
  await cluster.reaches(2);
  expect(await (await clientOf(cluster.config(v2))).cents()).toBe(98_700);

  // After a kill the switch is in the WAL, and after a clean stop it is in the checkpoint.
  for (const signal of sized<readonly NodeJS.Signals[]>(['SIGKILL'], ['SIGKILL', 'SIGTERM'])) {
    if (signal === 'SIGTERM') await cluster.serve('a', v2);
    await cluster.stop('a', signal);
    const files = filesIn(cluster.data('a'));
    expect(await cluster.start('a', v1).ended).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('version 2 of sum'),
    });
    expect(filesIn(cluster.data('a'))).toEqual(files);
  }
});

it.runIf(isCampaign)(
  'status names the member that a version waits for, and old code that joins afterwards never runs',
  async () => {
    const [v1, v2] = [bench.file('v1.mjs', `${first}\nexport default v1;`), bench.file('v2.mjs', second(inCents))];
    const cluster = await serviceCluster(bench, 'ironrsm');
    await cluster.serve('abc', v1);
    await cluster.restart('ab', v2);
    await eventually(async () => expect(await cluster.status()).toMatch(/version 1.*Version 2 waits for c\b/s));
    await cluster.restart('c', v2);
    await cluster.reaches(2);
    await cluster.stop('c');
    rmSync(cluster.data('c'), { recursive: true });
    await cluster.serve('c', v1, '--join');
    await cluster.nodes.c.printed('the cluster has switched to version 2 of sum');
    await eventually(async () => expect(await cluster.status()).toContain('The code on c cannot take over'));
    const client = await clientOf(cluster.config(v2));
    await client.add({ n: 3 });
    await cluster.stop(await cluster.leader());
    expect(await client.cents()).toBe(300);
    await cluster.stop('c');
    expect((await cluster.start('c', v1).ended).stderr).toContain('version 2 of sum');
  },
);

/** How deep a plain recursion gets without optimization. It depends on the version of Node.js. */
const plainDepth = (): number => {
  const program = `const depth = (n) => (n === 0 ? 0 : 1 + depth(n - 1));
    let low = 0;
    for (let step = 2 ** 17; step >= 1; step /= 2) try { low = depth(low + step); } catch {}
    String(low);`;
  return Number(execFileSync(process.execPath, ['--jitless', '-p', program], { stdio: 'pipe' }));
};

// In CI, forms.integration.test.ts searches for the stack limit on one node.
it.runIf(isCampaign)(
  'requests on both sides of the stack limit leave the replicas equal, also in a replay',
  async () => {
    const module = bench.file(
      'deep.mjs',
      `import { S, service } from 'ironkeel';
const depth = (n) => (n === 0 ? 0 : 1 + depth(n - 1));
const args = { n: S.int(0, 2e6) };
export default service({ name: 'deep', init: 0, requests: {
  spread: { args, apply: (count, { n }) => [count + Math.max(1, ...new Array(n).fill(1)), 'ok'] },
  recurse: { args, apply: (count, { n }) => [count + 1 + depth(n) - n, 'ok'] },
  reject: { apply: async () => { throw new Error('late'); } },
  count: { returns: S.nat, read: (count) => count } } });`,
    );
    const ids = 'abc';
    const cluster = await serviceCluster(bench, 'raft', 'test', ids);
    await cluster.serve(ids, module);
    const client = await clientOf(cluster.config(module));
    await expect(client.reject()).rejects.toThrow('must not be asynchronous');
    let succeeded = 0;
    for (const request of ['spread', 'recurse']) {
      let [low, high] = [0, 2 ** 18];
      while (high - low > 1) {
        const n = (low + high) / 2;
        const outcome = await client[request]({ n }).catch(({ message }) => message);
        expect(outcome).toMatch(/^ok$|overflowed the call stack/);
        [low, high, succeeded] = outcome === 'ok' ? [n, high, succeeded + 1] : [low, n, succeeded];
      }
      expect(low).toBeGreaterThan(0.9 * plainDepth());
    }
    expect(
      Object.values(cluster.nodes)
        .map(({ stderr }) => stderr)
        .join(),
    ).toMatch(/requestFailed.*at depth/);
    await cluster.stop(ids);
    await cluster.serve(ids, module);
    expect(await client.count()).toBe(succeeded);
  },
);
