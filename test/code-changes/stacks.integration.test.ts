/** A service on WormPaxos, which is a stack, has stored builds. Its data directories of earlier releases have none. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { serviceCluster } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const tally = (step: number): string =>
  bench.file(
    `tally-${step}.mjs`,
    `import { S, service } from 'ironkeel';
export default service({ name: 'tally', init: 0, requests: {
  add: { returns: S.nat, apply: (sum) => [sum + ${step}, sum + ${step}] } } });`,
  );

const clusterOf = async (ids: string, run: { program?: string } = {}) => {
  const cluster = await serviceCluster(bench, 'wormpaxos', 'test', ids, run);
  const [old, next] = [tally(1), tally(100)];
  return {
    ...cluster,
    old,
    next,
    add: async () =>
      Number((await bench.run('client', '--config', cluster.config(old), '--timeout=60000', 'add')).stdout),
    logged: (event: string) => Promise.all([...ids].map((id) => cluster.nodes[id].printed(`"event":"${event}"`))),
  };
};

it.each([[[]], ...campaignOnly([['--check', 'off']], [['--run', 'protocol']])])(
  'an edit after a kill takes effect at one entry, with the flags %j',
  async (flags) => {
    const cluster = await clusterOf('ab');
    await cluster.serve('ab', cluster.old, ...flags);
    await cluster.logged('serviceVersion');
    expect(await cluster.add()).toBe(1);
    for (const [id, sum] of [
      ['a', 2],
      ['b', 102],
    ] as const) {
      await cluster.stop(id);
      await cluster.serve(id, cluster.next, ...flags);
      if (id === 'b') await cluster.logged('serviceVersion');
      expect(await cluster.add()).toBe(sum);
    }
    await cluster.stop('ab');
  },
);

for (const [release, version] of [
  ['0.4.0', '4'],
  ['0.5.0', '5'],
  ['0.6.0', '6'],
] as const)
  it.runIf(isCampaign && whyNoBuild(releases[release]) === undefined)(
    `a cluster of ${release} is upgraded after a crash, and then takes an edit at one entry`,
    async () => {
      const run: { program?: string } = { program: earlierBuild(releases[release]).bin };
      const cluster = await clusterOf('abc', run);
      let sum = 0;
      const roll = async (ids: string, module: string) => {
        for (const id of ids) {
          await cluster.restart(id, module);
          expect(await cluster.add()).toBe(++sum);
        }
      };
      await cluster.serve('abc', cluster.old);
      await cluster.logged('versionActive');
      expect(await cluster.add()).toBe(++sum);
      await cluster.stop('abc');
      run.program = undefined;
      await cluster.serve('abc', cluster.old, '--hold-version', version);
      expect(await cluster.add()).toBe(++sum);
      await roll('abc', cluster.old);
      await cluster.logged('versionActive');
      await roll('ab', cluster.next);
      await cluster.restart('c', cluster.next);
      await cluster.logged('serviceVersion');
      expect(await cluster.add()).toBe(sum + 100);
      await cluster.stop('abc');
    },
  );
