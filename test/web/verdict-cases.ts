/** The dashboard's banner follows from what clients get, and `status` says the same. */
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { verdictLine } from '../../src/cli/commands/status/verdict-line.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import type { ClusterMonitor } from '../../src/tools/status/cluster-monitor.js';
import { redis } from '../../src/vitest/contract/redis.js';
import { isCampaign } from '../campaign-size.js';
import { lastJson } from '../cli/command-line.js';
import { addressOf, axeViolations, patiently, screenshot } from './browser.js';
import { healthIs, region } from './dashboard-cases.js';
import { FakeCluster, hostStatus, serveDashboard } from './fake-cluster.js';
import type { Fixture } from './viewer-cases.js';

const owners = (page: Page): Promise<string[]> => region(page, 'Key ranges').locator('td:nth-child(2)').allInnerTexts();

const split = [
  ['', 0],
  ['m', 1],
] as const;

export const verdictCases = (fixture: Fixture): void => {
  /** `expectVerdict` polls once, and waits until the open page shows the words that `status` would print. */
  const watch = async (monitor: ClusterMonitor) => {
    let view = await monitor.poll(400);
    const state = () => ({ clusters: [{ view, ageMs: 0, samples: [] }] });
    const page = await fixture.pages.open(await serveDashboard(state));
    const expectVerdict = async (headline: string, cause = ''): Promise<void> => {
      view = await monitor.poll(400);
      const line = verdictLine(view);
      expect(line).toMatch(`${headline}.${cause && ` ${cause}`}`);
      await page.reload();
      await healthIs(page, headline);
      const banner = await region(page, 'Health').innerText();
      for (const sentence of line.trim().split(/\.(?: |$)/)) expect(banner).toContain(sentence);
    };
    return { page, expectVerdict };
  };

  it('says that a full store refuses writes, as status does, until data is deleted', async () => {
    const { bench, pages } = fixture;
    const config = await bench.cluster(1, 'system: ironkv\n');
    await bench.startNode(config, 'a', '--max-memory', '1MiB').printed('"event":"ready"');
    const client = (...words: readonly string[]) =>
      bench.run('client', '--config', config, '--timeout', '60000', ...words);
    const status = (...flags: readonly string[]) =>
      bench.run('status', '--config', config, '--timeout', '60000', ...flags);
    let written = 0;
    while (written < 30 && (await client('set', `k${written}`, 'v'.repeat(50_000))).code === 0) written++;
    expect(written).toBeLessThan(30);
    const page = await pages.open(await addressOf(bench.start('dashboard', '--config', config)));
    await healthIs(page, 'Writes are refused');
    const cause = 'Node a has reached its memory quota of 1.0 MiB';
    expect(await region(page, 'Health').innerText()).toContain(cause);
    expect(await status()).toMatchObject({ code: 0, stdout: expect.stringContaining(`Writes are refused. ${cause}`) });
    await screenshot(page, 'full', ['light', 1440, 900]);
    for (const i of [0, 1, 2, 3, 4]) await client('del', `k${i}`);
    await healthIs(page, 'Healthy');
    expect(lastJson((await status('--json')).stdout)).toMatchObject({ health: 'healthy', causes: [] });
  });

  it.runIf(isCampaign)('goes by refusals, and not by the share of the quota that is used', async () => {
    const { bench, pages } = fixture;
    const config = await bench.cluster(1, 'system: raft\napplication: kv\n');
    const node = bench.startNode(config, 'a', '--max-memory', '8MiB', '--resp', '0');
    await node.printed('"event":"ready"');
    const ready = node.stderr.split('\n').find((line) => line.includes('"event":"ready"'));
    const gateway = { id: 'a', respPort: JSON.parse(ready ?? '').resp } as NodeProcess;
    const write = (key: string, bytes: number) => redis(gateway, `SETRANGE ${key} ${bytes - 1} x`);
    const page = await pages.open(await addressOf(bench.start('dashboard', '--config', config)));
    const health = async () =>
      lastJson((await bench.run('status', '--config', config, '--timeout', '60000', '--json')).stdout);
    for (let key = 0; key < 7; key++) await write(`k${key}`, 2 ** 20);
    expect(await health()).toMatchObject({ health: 'healthy' });
    expect(await write('k7', 2 ** 20)).toMatch(/^-OOM/);
    await healthIs(page, 'Writes are refused');
    await screenshot(page, 'refusals', ['light', 1440, 900]);
    await redis(gateway, 'DEL k6');
    await healthIs(page, 'Healthy');
    for (let key = 6; key < 9; key++) expect(await write(`k${key}`, 2 ** 19 + 2 ** 16)).toMatch(/^:/);
    expect(await health()).toMatchObject({ health: 'healthy' });
  });

  it('says that the next request replaces the leader of an idle cluster', async () => {
    const { bench, pages } = fixture;
    const config = await bench.cluster(3, 'system: ironrsm\napplication: kv\n');
    const nodes = new Map([...'abc'].map((id) => [id, bench.startNode(config, id)]));
    const set = () => bench.run('client', '--config', config, '--timeout', '60000', 'set', 'k', 'v');
    await set();
    const page = await pages.open(await addressOf(bench.start('dashboard', '--config', config)));
    await healthIs(page, 'Healthy');
    const leaderSentence = region(page, 'Health').getByText('The leader is');
    const leader = /The leader is (\w)/.exec(await leaderSentence.innerText())?.[1] ?? '';
    nodes.get(leader)?.child.kill('SIGKILL');
    const sentence = region(page, 'Health').getByText(`Node ${leader} was the leader, and another node takes over`);
    await sentence.waitFor();
    await screenshot(page, 'no-leader', ['light', 1440, 900]);
    await set();
    await sentence.waitFor({ state: 'detached' });
    await leaderSentence.waitFor();
  });

  it.runIf(isCampaign)(
    'finds a group that was added after the page was opened, and says when it is unavailable',
    async () => {
      const cluster = new FakeCluster().add('g1');
      cluster.hosts = [hostStatus(0, [['', 0]])];
      const { page, expectVerdict } = await watch(cluster.monitor());
      cluster.add('g2').hosts = [hostStatus(0, split), hostStatus(1, split)];
      await expectVerdict('Healthy');
      await region(page, 'Health').getByText('6 of 6 nodes are up').waitFor();
      cluster.stop(5, 6);
      // The old leader still lists its range for a moment, and then it stops answering.
      for (const map of [split, undefined]) {
        cluster.hosts = [hostStatus(0, split), hostStatus(1, map)];
        await expectVerdict('Some keys are unavailable', 'The keys of group g2 are unavailable. Group g2: no quorum');
        expect(await owners(page)).toEqual(['g1', 'g2 (unavailable)']);
      }
      await region(page, 'Group g2').getByText('unavailable', { exact: true }).waitFor();
      await screenshot(page, 'added-group', ['light', 1440, 1100]);
      expect(await axeViolations(page)).toEqual([]);
    },
  );

  it.runIf(isCampaign)('is only degraded without a group that owns no keys, even if that group is full', async () => {
    const cluster = new FakeCluster().add('g1').add('g2');
    cluster.hosts = [hostStatus(0, [['', 0]]), hostStatus(1, [['', 0]])];
    const full = { quota: { limitBytes: 1024, usedBytes: 1024, isReached: true } };
    cluster.nodes[3].state = full;
    const { expectVerdict } = await watch(cluster.monitor());
    await expectVerdict('Healthy');
    cluster.stop(4, 5, 6);
    cluster.hosts = [hostStatus(0, [['', 0]]), hostStatus(1, undefined)];
    await expectVerdict('Serving, but degraded', 'Group g2: no node answers');
    cluster.nodes[0].state = full;
    await expectVerdict('Writes are refused', 'Group g1 has reached its memory quota');
  });

  it.runIf(isCampaign)(
    "keeps the name of a range's owner while it is stopped, also if the other maps are out of date",
    async () => {
      const cluster = new FakeCluster().add('g1').add('g2').add('g3');
      const three = [...split, ['t', 2]] as const;
      cluster.hosts = [hostStatus(0, split), hostStatus(1, three), hostStatus(2, three)];
      const { page, expectVerdict } = await watch(cluster.monitor());
      cluster.stop(4, 5, 6, 7, 8, 9);
      cluster.hosts = [hostStatus(0, split), hostStatus(1, undefined), hostStatus(2, undefined)];
      await expectVerdict('Some keys are unavailable', 'The keys of group g2 are unavailable. The keys of group g3');
      expect(await owners(page)).toEqual(['g1', 'g2 (unavailable)', 'g3 (unavailable)']);
      cluster.stop(1, 2, 3);
      cluster.hosts = [0, 1, 2].map((host) => hostStatus(host, undefined));
      await expectVerdict('The cluster is unavailable');
      expect(await owners(page)).toEqual(['g1 (unavailable)', 'g2 (unavailable)', 'g3 (unavailable)']);
    },
  );

  it.runIf(isCampaign)('shows a move as a move, and as an outage only once its recipient is gone', async () => {
    const cluster = new FakeCluster().add('g1').add('g2');
    // The keys from m have arrived, those from p are on their way, and those from s wait.
    const sender = hostStatus(0, [...split, ['s', 0]], [{ recipient: 1, next: Buffer.from('s'), hi: null }]);
    cluster.hosts = [sender, hostStatus(1, [...split, ['p', 0]])];
    const { page, expectVerdict } = await watch(cluster.monitor());
    await expectVerdict('Healthy');
    expect(await owners(page)).toEqual(['g1', 'g2', 'Moving from g1 to g2', 'Moving from g1 to g2']);
    expect(await region(page, 'Key ranges').locator('.failed, .unowned').count()).toBe(0);
    await screenshot(page, 'moving', ['light', 1440, 1100]);
    cluster.stop(4, 5, 6);
    cluster.hosts = [sender, hostStatus(1, undefined)];
    await expectVerdict('Some keys are unavailable', 'The keys of group g2 are unavailable');
    expect(await owners(page)).toEqual(['g1', 'g2 (unavailable)', 'Moving from g1 to g2']);
  });

  it.runIf(isCampaign)(
    "has the findings that make status fail: two clusters, two owners, and the system's own rule",
    async () => {
      const cluster = new FakeCluster().add();
      let own = {};
      const { expectVerdict } = await watch(cluster.monitor({ status: async () => ({ nodes: [], ...own }) }));
      own = { exitCode: 4, problems: ['the issuer is asleep'] };
      await expectVerdict('The cluster is unavailable', 'The issuer is asleep.');
      cluster.nodes[2].state = { clusterId: 8 };
      await expectVerdict('The cluster is inconsistent', '2 clusters have this name: one on n1, n2, and one on n3.');
      const sharded = new FakeCluster().add('g1').add('g2');
      sharded.hosts = [hostStatus(0, [['', 0]]), hostStatus(1, split)];
      expect(verdictLine(await sharded.monitor().poll(patiently.timeout))).toMatch(
        /inconsistent. G1 and g2 claim the same/,
      );
    },
  );
};
