/** Real nodes of a service, some of whose machines compute other results. */
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from '../cli/command-line.js';
import { beforeEffects, eventually, serviceCluster } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** An article costs 100, but less on the machines that its name lists. */
const till = `import { S, service } from 'ironkeel';
const at = process.argv.indexOf('--node');
const machine = at < 0 ? '?' : process.argv[at + 1];
const price = (article) => (article.startsWith('rare-') && article.slice(5).includes(machine) ? machine.charCodeAt(0) - 96 : 100);
export default service({ name: 'till', init: { cents: 0 }, requests: {
  sell: { args: { article: S.text(20) }, returns: S.nat, apply: (s, { article }) => [{ cents: s.cents + 100 }, s.cents + price(article)] },
  book: { args: { article: S.text(20) }, apply: (s, { article }) => [{ cents: s.cents + price(article) }, 'ok'] },
  total: { returns: S.nat, read: (s) => s.cents },
} });`;

const tills = async (engine: string, name = 'test', ids = 'abc') => {
  const cluster = await serviceCluster(bench, engine, name, ids, {}, beforeEffects);
  // The module's path ends its line of the configuration, so a setting can follow it.
  const module = (confirms?: boolean) =>
    bench.file('till.mjs', till) + (confirms === undefined ? '' : `\nparameters: { confirmResults: ${confirms} }`);
  const usual = module();
  const ask = async (line: string, timeoutMs = 60_000) =>
    (
      await bench.run('client', '--config', cluster.config(usual), `--timeout=${timeoutMs}`, ...line.split(' '))
    ).stdout.trim();
  const isOn = (wanted: boolean) =>
    eventually(async () =>
      expect((await cluster.rows()).map(({ results }) => results?.isOn)).toEqual([...ids].map(() => wanted)),
    );
  const outvoted = async (id: string) => {
    const node = cluster.nodes[id];
    await eventually(() => expect(node.child.exitCode, node.stderr).toBe(engine === 'wormpaxos' ? 1 : 3));
    expect((await node.ended).stderr).toContain('STATE_DIFFERS');
  };
  const stopOnceConfirming = async (id: string) => {
    await isOn(true);
    await cluster.stop(id, 'SIGTERM');
  };
  return { ...cluster, module, usual, ask, isOn, outvoted, stopOnceConfirming };
};

it.each([
  ['ironrsm', 'sell', '200', []],
  ...campaignOnly(
    ['wormpaxos', 'book', 'ok', []],
    ['raft', 'sell', '200', []],
    ['ironrsm', 'book', 'ok', ['--check', 'off']],
  ),
])('on %s, no client sees what only the leader computes for %s', async (engine, request, reply, flags) => {
  const cluster = await tills(engine);
  await cluster.serve('abc', cluster.usual, ...flags);
  expect(await cluster.ask('sell bread')).toBe('100');
  const leader = await cluster.leader();
  expect([await cluster.ask(`${request} rare-${leader}`), await cluster.ask('total')]).toEqual([reply, '200']);
  await cluster.outvoted(leader);
});

it('a new cluster confirms its very first reply', async () => {
  const cluster = await tills('ironrsm');
  const reply = cluster.ask('sell rare-a');
  for (const id of 'abc') cluster.start(id, cluster.usual);
  expect(await reply).toBe('100');
  await cluster.outvoted('a');
});

it.runIf(isCampaign)('a new cluster answers if a node is killed as soon as it is ready', async () => {
  const cluster = await tills('ironrsm');
  for (const id of 'abc') cluster.start(id, cluster.usual);
  await cluster.nodes.c.printed('"event":"ready"');
  await cluster.stop('c', 'SIGKILL');
  expect(await cluster.ask('sell bread')).toBe('100');
});

it.each(['raft', ...campaignOnly('ironrsm')])(
  'on %s, two replicas that differ say so, and the third decides when it returns',
  async (engine) => {
    const cluster = await tills(engine);
    await Promise.all([cluster.serve('a', cluster.usual, '--metrics', '0'), cluster.serve('bc', cluster.usual)]);
    expect(await cluster.ask('sell bread')).toBe('100');
    await cluster.stopOnceConfirming('c');
    expect(await cluster.ask('sell bread')).toBe('200');
    const booking = bench.start(
      'client',
      '--config',
      cluster.config(cluster.usual),
      '--timeout=600000',
      'book',
      'rare-b',
    );
    await cluster.nodes.a.printed('"event":"resultsDiffer"');
    expect(cluster.nodes.a.stderr).toMatch(/resultsDiffer.*differs from b since batch \d+ \(book\)/);
    expect(await bench.run('status', '--config', cluster.config(cluster.usual), '--timeout=5000')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/a differs from b since batch \d+ \(book\)/),
    });
    const port = /"event":"metrics".*?"port":(\d+)/.exec(cluster.nodes.a.stderr)?.[1];
    const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    expect(metrics).toMatch(/^ironkeel_results_differ_batch\{peer="b",request="book"\} \d+$/m);
    expect(booking.stdout).toBe('');
    await cluster.serve('c', cluster.usual);
    await cluster.outvoted('b');
    expect(await booking.ended).toMatchObject({ code: 0, stdout: 'ok\n' });
    expect(await cluster.ask('total')).toBe('300');
    await cluster.nodes.a.printed('"event":"resultsAgree"');
  },
);

// In CI, confirmation.test.ts shows that a disputed replica supplies no state.
it.runIf(isCampaign).each(['ironrsm', 'raft'])(
  'on %s, a new node gives neither of two disputed replicas a majority, and a restore keeps the acknowledged writes',
  async (engine) => {
    const cluster = await tills(engine);
    await cluster.serve('abc', cluster.usual);
    expect(await cluster.ask('sell bread')).toBe('100');
    await cluster.stopOnceConfirming('a');
    expect(await cluster.ask('book rare-a')).toBe('ok');
    await cluster.stop('bc');
    await cluster.serve('ab', cluster.usual);
    await cluster.nodes.b.printed('"event":"resultsDiffer"');
    const words = [
      'serve',
      ...cluster.place('c', cluster.usual).slice(0, -1),
      `${cluster.data('c')}-new`,
      '--join',
      ...beforeEffects,
    ];
    const joiner = bench.start(...words, '--trace-dir', bench.folder);
    await joiner.printed('"event":"returning"');
    expect(await cluster.ask('total', 3000)).toBe('');
    joiner.child.kill('SIGKILL');
    await cluster.stop('ab', 'SIGTERM');
    const snapshot = join(bench.folder, 'b.snapshot');
    expect(await bench.run('snapshot', 'save', '--data-dir', cluster.data('b'), snapshot)).toMatchObject({ code: 0 });
    const fresh = await tills(engine, 'fresh', 'a');
    expect(
      await bench.run('snapshot', 'restore', ...fresh.place('a', fresh.usual), '--accept-loss', snapshot),
    ).toMatchObject({
      code: 0,
    });
    await fresh.serve('a', fresh.usual);
    expect(await fresh.ask('total')).toBe('200');
    await fresh.isOn(true);
  },
);

it.runIf(isCampaign).each(['raft', 'ironrsm'])(
  'on %s, a rolling restart turns confirmation on and off',
  async (engine) => {
    const ids = isCampaign ? 'abc' : 'ab';
    const cluster = await tills(engine, 'test', ids);
    await cluster.serve(ids, cluster.module(false));
    expect(await cluster.ask('sell bread')).toBe('100');
    await cluster.isOn(false);
    await cluster.restart(ids, cluster.usual);
    await cluster.isOn(true);
    await cluster.restart('a', cluster.module(false));
    await eventually(async () => expect(await cluster.status()).toContain('although confirmResults is false on a.'));
    await cluster.restart(ids.slice(1), cluster.module(false));
    await cluster.isOn(false);
    expect(await cluster.ask('sell bread')).toBe('200');
  },
);

it('the setting is refused for a built-in store, and must be true or false', async () => {
  const refusal = async (setting: string) =>
    bench.run(
      'serve',
      '--node',
      'a',
      '--config',
      await bench.cluster(1, `system: raft\napplication: kv\nparameters: { ${setting} }\n`),
    );
  expect(await refusal('confirmResults: true')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('only to your own code'),
  });
  expect(await refusal('confirmResults: 1')).toMatchObject({ code: 2, stderr: expect.stringMatching(/false.*true/) });
  const { parameters } = lastJson((await bench.run('config', 'parameters', 'ironrsm', '--json')).stdout);
  expect(parameters.at(-1)).toMatchObject({ name: 'confirmResults', default: 'true', scope: 'cluster' });
});
