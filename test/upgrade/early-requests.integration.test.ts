/** Real nodes on slow disks, from a held protocol version to one whose requests leave early. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { Load, mistakeIn } from '../../bench/restarts/load.js';
import { earlierBuild, lastRelease, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { isCampaign } from '../campaign-size.js';

it.runIf(isCampaign).skipIf(whyNoBuild(lastRelease) !== undefined)(
  'loses no write if the leader is killed before the switch, and after it with a stalled disk',
  async () => {
    const { bin } = earlierBuild(lastRelease);
    const cluster = await ProcessCluster.start({
      ...{ name: 'early', nodes: 3, system: 'ironrsm', application: 'counter', check: 'inline', durable: true, bin },
      holdVersion: 6,
      within: `${packageRoot}/.ironkeel`,
      execArgv: ['--require', fileURLToPath(new URL('slow-syncs.cjs', import.meta.url))],
      // No timeout ends a view here, so r1 leads until a restart ends its ballot.
      parameters: { viewTimeoutMs: 600_000, viewTimeoutMsMax: 600_000 },
    });
    onTestFinished(async () => void (await cluster.stop()));
    const load = new Load(300_000);
    await load.open(cluster.name, cluster.replicas);
    load.goOn(200);
    const logged = (id: string, event: string) =>
      cluster
        .node(id)
        .log()
        .findLast((line) => line.event === event) as Record<string, unknown> | undefined;
    const successor = () => logged('r3', 'leader')?.leader;
    const replace = async (id: string, changed: Parameters<typeof cluster.restart>[1]) => {
      await cluster.node(id).end('SIGKILL');
      await cluster.restart(cluster.node(id), changed);
      await load.freshAnswer();
    };

    await load.freshAnswer();
    await replace('r1', { bin: undefined, holdVersion: 6 });
    for (const id of ['r2', 'r3']) await replace(id, { bin: undefined, holdVersion: isCampaign ? 6 : undefined });
    if (isCampaign) {
      await replace('r1', { bin: undefined, holdVersion: 6 });
      await replace('r1', { bin, holdVersion: 6 });
      for (const id of ['r2', 'r3']) await replace(id, { bin: undefined, holdVersion: undefined });
    }
    await replace('r1', { bin: undefined, holdVersion: undefined });
    await expect.poll(() => cluster.nodes.map(({ id }) => logged(id, 'versionActive')?.version)).toEqual([10, 10, 10]);
    await load.answers(20);

    const stall = join(cluster.dataDirOf(cluster.node('r1')) as string, 'stall');
    writeFileSync(stall, '');
    await expect.poll(() => logged('r1', 'diskStalled')).toBeDefined();
    expect(successor()).toBeUndefined();
    await cluster.node('r1').end('SIGKILL');
    rmSync(stall);
    await replace('r1', { bin: undefined, holdVersion: undefined });
    await expect.poll(successor).toBe('r2');

    await load.close();
    expect([load.failures, mistakeIn(load.answered)]).toEqual([[], undefined]);
    await cluster.node('r1').end('SIGTERM');
    await expect(cluster.restart(cluster.node('r1'), { bin, holdVersion: undefined })).rejects.toThrow(/version 10/);
  },
);

it.runIf(isCampaign && whyNoBuild(lastRelease) === undefined)(
  'Raft rolls back while its version is held, and loses no write with an early append',
  async () => {
    const version = 10;
    const { bin } = earlierBuild(lastRelease);
    const cluster = await ProcessCluster.start({
      ...{ name: 'early', nodes: 3, system: 'raft', application: 'counter', check: 'inline', durable: true, bin },
      within: `${packageRoot}/.ironkeel`,
      execArgv: ['--require', fileURLToPath(new URL('slow-syncs.cjs', import.meta.url))],
    });
    onTestFinished(async () => void (await cluster.stop()));
    const load = new Load(300_000);
    await load.open(cluster.name, cluster.replicas);
    load.goOn(200);
    const logged = (id: string, event: string) =>
      cluster
        .node(id)
        .log()
        .findLast((line) => line.event === event);
    // Whichever node leads, it is killed in its turn.
    const replaceAll = async (changed: Parameters<typeof cluster.restart>[1], beforeKill?: (id: string) => unknown) => {
      for (const id of ['r1', 'r2', 'r3']) {
        await load.freshAnswer();
        await beforeKill?.(id);
        await cluster.node(id).end('SIGKILL');
        rmSync(join(cluster.dataDirOf(cluster.node(id)) as string, 'stall'), { force: true });
        await cluster.restart(cluster.node(id), changed);
      }
    };

    await replaceAll({ bin: undefined, holdVersion: version - 1 });
    await replaceAll({ bin, holdVersion: undefined });
    await replaceAll({ bin: undefined, holdVersion: undefined });
    const versions = () => cluster.nodes.map(({ id }) => logged(id, 'versionActive')?.version);
    await expect.poll(versions).toEqual([version, version, version]);
    await replaceAll({ bin: undefined, holdVersion: undefined }, async (id) => {
      writeFileSync(join(cluster.dataDirOf(cluster.node(id)) as string, 'stall'), '');
      await expect.poll(() => logged(id, 'diskStalled')).toBeDefined();
      // The others replace a leader whose disk hangs.
      await load.freshAnswer();
    });

    await load.freshAnswer();
    await load.close();
    expect([load.failures, mistakeIn(load.answered)]).toEqual([[], undefined]);
    await cluster.node('r1').end('SIGTERM');
    const refused = new RegExp(`version ${version}`);
    await expect(cluster.restart(cluster.node('r1'), { bin, holdVersion: undefined })).rejects.toThrow(refused);
  },
);
