/** The last release's cluster of a service, upgraded node by node while clients write. */
import { expect, it, onTestFinished } from 'vitest';
import { bundledBuild, lastRelease, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { connect } from '../../src/index.js';
import { Bench } from '../cli/command-line.js';
import { eventually, serviceCluster } from '../service/releases.js';

const register = `import { PersistentMap, S, service } from 'ironkeel';
export default service({ name: 'register', init: { places: PersistentMap.empty(), writes: 0 }, requests: {
  add: { args: { token: S.nat }, returns: S.nat,
    apply: ({ places, writes }, { token }) => [{ places: places.set(token, writes), writes: writes + 1 }, writes] },
  placeOf: { args: { token: S.nat }, returns: S.nullable(S.nat), read: ({ places }, { token }) => places.get(token) ?? null },
  writes: { returns: S.nat, read: ({ writes }) => writes } } });`;

it.runIf(whyNoBuild(lastRelease) === undefined).each(['ironrsm', 'raft', 'wormpaxos'])(
  'on %s, each write executes once and keeps its result',
  async (engine) => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const module = bench.file('register.mjs', register);
    const run: { program?: string } = { program: bundledBuild(lastRelease).bin };
    const cluster = await serviceCluster(bench, engine, 'test', 'abc', run);
    await cluster.serve('abc', module);
    const client = await connect(cluster.config(module), { timeoutMs: 120_000 });
    onTestFinished(() => client.close());
    const places: number[] = [];
    let isOver = false;
    const write = async () => {
      while (!isOver) {
        const token = places.push(-1) - 1;
        places[token] = await client.add({ token });
      }
    };
    const writing = Promise.all([write(), write(), write()]);
    const progress = (goal = places.length + 100) =>
      Promise.race([writing, eventually(() => expect(places.length).toBeGreaterThan(goal))]);

    delete run.program;
    for (const id of 'abc') {
      await progress();
      await cluster.restart(id, module, 'SIGTERM');
    }
    for (const node of Object.values(cluster.nodes)) await node.printed('"event":"versionActive","version":10');
    await progress();
    await cluster.restart(await cluster.leader(), module);
    await progress();
    isOver = true;
    await writing;

    await cluster.stop('abc');
    await cluster.serve('abc', module);
    expect(await client.writes()).toBe(places.length);
    expect(await Promise.all(places.map((_, token) => client.placeOf({ token })))).toEqual(places);
  },
);
