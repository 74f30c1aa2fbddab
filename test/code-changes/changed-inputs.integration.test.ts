/** A changed file or variable takes effect at one log entry, and only if the members' samples agree. */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { eventually, serviceCluster } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** No sample has this argument, so no sample shows `BONUS`. */
const rare = 987_654;

const text = (rate: string): string => `import { S, service } from 'ironkeel';
const { BONUS = 0, COLOR, WHO } = process.env;
const stepOf = (n) => (n === ${rare} ? Number(BONUS) : n * ${rate});
export default service({ name: 'tally', init: 0, requests: {
  add: { args: { n: S.nat }, returns: S.nat, apply: (sum, { n }) => [sum + stepOf(n), stepOf(n)] },
  who: { returns: S.text(9), read: () => WHO ?? '' } } });`;

const clusterOf = async (engine: string, ids: string) => {
  const run = { env: {}, execArgv: [] };
  const cluster = await serviceCluster(bench, engine, 'test', ids, run);
  const config = cluster.config(bench.file('client.mjs', text('1')));
  const start = (id: string, module: string, env: object, execArgv: string[] = []) => {
    Object.assign(run, { env: { WHO: id, ...env }, execArgv });
    return cluster.start(id, module);
  };
  const serve = (some: string, module: string, env: object) =>
    Promise.all([...some].map((id) => start(id, module, env).printed('"event":"ready"')));
  return {
    ...cluster,
    start,
    serve,
    restart: async (id: string, module: string, env: object, signal?: NodeJS.Signals) => {
      await cluster.stop(id, signal);
      await serve(id, module, env);
    },
    add: async (n: number) =>
      Number((await bench.run('client', '--config', config, '--timeout', '60000', 'add', `${n}`)).stdout),
    shows: (words: string | RegExp) => eventually(async () => expect(await cluster.status()).toMatch(words)),
    settled: () => Promise.all([...ids].map((id) => cluster.nodes[id].printed('"event":"serviceVersion"'))),
  };
};

it.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])(
  '%s runs the earlier recording until every member has the change',
  async (engine) => {
    const module = bench.file('tally.mjs', text('1'));
    const cluster = await clusterOf(engine, 'ab');
    await cluster.serve('ab', module, { BONUS: '7' });
    expect(await cluster.add(rare)).toBe(7);
    await cluster.settled();
    // An unrelated change on one member must not count as the one that follows.
    await cluster.restart('b', module, { BONUS: '7', COLOR: 'red' });
    await cluster.restart('a', module, { BONUS: '31415' });
    await cluster.shows(/pending with changed files or variables on a, b.*\n.*waits for [ab] to restart with it/);
    expect(await cluster.add(rare)).toBe(7);
    expect(readFileSync(`${cluster.data('a')}/code.json`, 'utf8') + cluster.nodes.a.stderr).not.toMatch(/\b31415\b/);
    await cluster.restart('b', module, { BONUS: '31415' });
    await cluster.settled();
    expect(await cluster.add(rare)).toBe(31415);
    if (!isCampaign) return cluster.stop('ab');
    // The WAL has entries of both recordings. Going back is a change like any other, and so is withdrawing it.
    await cluster.restart('a', module, { BONUS: '7' });
    expect(await cluster.add(rare)).toBe(31415);
    await cluster.restart('a', module, { BONUS: '31415' });
    await cluster.settled();
    expect(await cluster.add(rare)).toBe(31415);
    await cluster.stop('ab');
  },
);

it('members do not switch while their samples differ, and a correction needs no switch', async () => {
  const rated = text('Number(process.env.RATE ?? 0)');
  const [old, next] = [bench.file('old.mjs', rated), bench.file('next.mjs', rated.replace('RATE', 'FACTOR'))];
  const cluster = await clusterOf('ironrsm', 'abc');
  await Promise.all([cluster.serve('ac', old, { RATE: '2' }), cluster.start('b', old, {}).ended]);
  expect(await cluster.nodes.b.ended).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('other results than on most members'),
  });
  await cluster.serve('b', old, { RATE: '2' });
  await cluster.settled();
  expect(await cluster.add(1)).toBe(2);

  for (const id of 'abc') await cluster.restart(id, next, id === 'b' ? {} : { FACTOR: '5' }, 'SIGTERM');
  await cluster.shows('sample requests give other results on b.');
  await cluster.nodes.a.printed('because its samples differ from those of b');
  expect(await cluster.add(1)).toBe(2);
  await cluster.restart('b', next, { FACTOR: '5' }, 'SIGTERM');
  await cluster.settled();
  expect(await cluster.add(1)).toBe(5);
  await cluster.stop('abc');
});

it('a node warns if its time zone data differ from a peer', async () => {
  const module = bench.file('tally.mjs', text('1'));
  const cluster = await clusterOf('ironrsm', 'ab');
  const other = bench.file('other.cjs', "Object.defineProperty(process.versions, 'tz', { value: '1999a' });");
  const [a, b] = [cluster.start('a', module, {}), cluster.start('b', module, {}, ['--require', other])];
  await a.printed(`time zone data 1999a instead of ${process.versions.tz}`);
  await b.printed('node a has Node.js');
  expect(await cluster.add(1)).toBe(1);
  await cluster.stop('ab');
});

it.each([
  ['waits for a switch if the stored build keeps its results', '1', true],
  ['is refused if the stored build gives other results', 'Number.parseInt(process.versions.node, 10)', false],
])('an edit on another major version of Node.js %s', async (_, rate, isAccepted) => {
  const cluster = await clusterOf('ironrsm', 'ab');
  const module = bench.file('tally.mjs', text(rate));
  const other = bench.file('other.cjs', "Object.defineProperty(process.versions, 'node', { value: '99.0.0' });");
  for (const id of 'ab') cluster.start(id, module, {}, ['--require', other]);
  await cluster.settled();
  await cluster.stop('a', 'SIGTERM');
  const a = cluster.start('a', bench.file('edited.mjs', text('2')), {});
  if (isAccepted) {
    await cluster.shows('is pending on a');
    expect(await cluster.add(1)).toBe(1);
    await cluster.stop('ab');
  } else expect(await a.ended).toMatchObject({ code: 2, stderr: expect.stringContaining('ran on Node.js 99.0.0') });
});
