/** Real nodes of a service, whose batches no majority can compute or agree on. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { beforeEffects, eventually, serviceCluster } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** `differ` has a result for each machine. `fire` misbehaves only after `arm`. */
const source = `import { S, service } from 'ironkeel';
const at = process.argv.indexOf('--node');
const machine = at < 0 ? 0 : process.argv[at + 1].charCodeAt(0);
const misbehave = { loop: () => { for (;;); }, exit: () => process.exit(7) };
export default service({ name: 'till', init: { sales: [], isArmed: false }, requests: {
  sell: { returns: S.nat, apply: (s) => [{ ...s, sales: [...s.sales, { cents: 100 }] }, s.sales.length + 1] },
  differ: { args: { how: S.text(9) }, apply: (s, { how }) => [{ ...s, sales: [...s.sales.slice(1), { cents: how === ['ap', 'art'].join('') ? machine : 0 }] }, 'ok'] },
  arm: { args: { isArmed: S.boolean }, apply: (s, { isArmed }) => [{ ...s, isArmed }, 'ok'] },
  fire: { args: { how: S.text(4) }, apply: (s, { how }) => [{ ...s }, s.isArmed && misbehave[how] ? misbehave[how]() : 'ok'] },
  scan: { args: { length: S.nat }, apply: (s, { length }) => [{ ...s }, length === 301 && /a*a*b/.test('a'.repeat(length)) ? 'found' : 'ok'] },
  total: { returns: S.nat, read: (s) => s.sales.reduce((sum, { cents }) => sum + cents, 0) },
} });`;

const tills = async (engine: string, parameters = '') => {
  const cluster = await serviceCluster(bench, engine, 'test', 'abc', {}, beforeEffects);
  const [port] = await bench.ports(1);
  // The module's path ends its line of the configuration, so other settings can follow it.
  const module = `${bench.file('till.mjs', source)}\nadministrators: ["127.0.0.1:${port}"]\nparameters: { ${parameters} }`;
  const config = cluster.config(module);
  const client = async () => {
    const connection = await connect(config, { timeoutMs: 200_000 });
    onTestFinished(() => connection.close());
    return (...words: unknown[]) => connection.call(...words).catch((error: Error) => error.message);
  };
  await cluster.serve('abc', module);
  const run = (...words: string[]) => bench.run(...words, '--config', config);
  return { ...cluster, module, client, run };
};

const disagreed = /differ was in a batch for which no majority .* nothing was changed/;

it.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])(
  'on %s, a write fails alone if each replica has another result, or none can compute it in the log',
  async (engine) => {
    const cluster = await tills(engine, 'requestCpuMsMax: 400');
    const [call, other] = [await cluster.client(), await cluster.client()];
    expect([await call('sell'), await other('total')]).toEqual([1, 100]);
    expect(await call('differ', 'apart')).toMatch(disagreed);
    expect([await call('sell'), await other('total')]).toEqual([2, 200]);
    await cluster.nodes.a.printed('"event":"batchFailed"');
    // The rehearsal finds the request first, unless the leader has received both before it executes either.
    for (const how of ['exit', 'loop'])
      await eventually(async () => {
        expect([await call('arm', false), await other('arm', false)]).toEqual(['ok', 'ok']);
        const { child } = cluster.nodes[await cluster.leader()];
        child.kill('SIGSTOP');
        const replies = Promise.all([other('arm', true), sleep(10).then(() => call('fire', how))]);
        await sleep(20);
        child.kill('SIGCONT');
        expect(await replies).toEqual(['ok', expect.stringMatching(/fire took too much .* nothing was changed/)]);
      });
    for (const { stderr } of Object.values(cluster.nodes)) expect(stderr).not.toContain('requestFailed');
    // The watchdog names a slow call in the middle of its regular expression, which no second one may interrupt.
    expect([await call('scan', 301), await call('sell')]).toEqual(['ok', 3]);
    await cluster.stop('abc');
    await cluster.serve('abc', cluster.module);
    expect([await call('sell'), await other('total')]).toEqual([4, 400]);
  },
);

it.runIf(isCampaign).each(['raft', 'ironrsm', 'wormpaxos', 'wormpaxos with rotating leadership'])(
  'on %s, a member that is far behind ends a dispute, and an operator does if it is lost',
  async (name) => {
    const [engine, rotates] = name.split(' with ');
    const cluster = await tills(engine, `retainOpsMax: 2${rotates ? ', leadership: rotating' : ''}`);
    const call = await cluster.client();
    expect(await call('sell')).toBe(1);
    await cluster.stop('c');
    for (let count = 2; count <= 20; count++) expect(await call('sell')).toBe(count);
    const first = call('differ', 'apart');
    await Promise.all([...'ab'].map((id) => cluster.nodes[id].printed('"event":"resultsDiffer"')));
    // The confirmed state must come back from a checkpoint on one node, and from the WAL on the other.
    await cluster.restart('a', cluster.module, 'SIGTERM');
    await cluster.restart('b', cluster.module);
    await cluster.serve('c', cluster.module);
    expect([await first, await call('total')]).toEqual([expect.stringMatching(disagreed), 2000]);

    expect(await cluster.run('resolve', '--batch', '1')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('Nothing was changed'),
    });
    await cluster.stop('c');
    const second = call('differ', 'apart');
    const advice = /Start c .* ironkeel resolve --batch (\d+)/;
    const batch = await eventually(async () => (advice.exec((await cluster.run('status')).stderr) as string[])[1]);
    expect(await cluster.run('resolve', '--batch', String(Number(batch) - 1))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(`stuck on batch ${batch}`),
    });
    expect(await cluster.run('resolve', '--batch', batch)).toMatchObject({ code: 0 });
    expect([await second, await call('sell')]).toEqual([expect.stringMatching(disagreed), 21]);
    await cluster.serve('c', cluster.module);
    await cluster.stop('a');
    expect([await call('sell'), await call('total')]).toEqual([22, 2200]);
  },
);
