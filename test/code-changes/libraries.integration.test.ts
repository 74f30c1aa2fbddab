/**
 * Services on real libraries go through deployments and upgrades (bench/libraries/table.ts). CI uses the libraries
 * together, and a campaign also each alone. `IRONKEEL_TEST_NODE` names another Node.js executable for the nodes.
 */
import { dirname } from 'node:path';
import { describe, it } from 'vitest';
import type { Image } from '../../bench/libraries/image.js';
import { type Library, libraries, recordable } from '../../bench/libraries/table.js';
import { earlierBuild, lastRelease, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { ids, LibraryCluster } from './library-cluster.js';

const services: Readonly<Record<string, readonly Library[]>> = {
  all: recordable,
  ...Object.fromEntries(libraries.map((library) => [library.name, [library]])),
};

const imageOf = (service: string, ironkeel = packageRoot): Image => ({
  libraries: services[service],
  rate: 2,
  comment: 'Books an order.',
  ironkeel,
});

/** Restarts the nodes with `next`, one at a time. */
const deploy = async (cluster: LibraryCluster, next: Image): Promise<void> => {
  for (const id of ids) {
    await cluster.stop(id, id === 'a' ? 'SIGTERM' : 'SIGKILL');
    await cluster.mustStart(id, next);
    await cluster.call(2, next);
  }
  cluster.activate(next);
  await cluster.call(2);
};

const everyCase = Object.keys(services).flatMap((service) =>
  (['serve', 'embedded'] as const).flatMap((entry) =>
    ['ironrsm', 'raft'].map((engine) => ({ service, entry, engine })),
  ),
);

/** `all` runs in every way. Another service takes one engine for each entry, and the engines alternate. */
const isChosen = ({ service, entry, engine }: (typeof everyCase)[number]): boolean =>
  service === 'all' ||
  (Object.keys(services).indexOf(service) + Number(entry === 'serve')) % 2 === Number(engine === 'raft');

const isPartOfAll = (service: string): boolean => recordable.some(({ name }) => name === service);

const deployed = everyCase.filter((row) => isChosen(row) && !isPartOfAll(row.service));

const upgraded = deployed.filter(({ service, entry }) => service === 'all' && entry === 'serve');

const isInCi = ({ service, entry, engine }: (typeof everyCase)[number]): boolean =>
  service === 'all' && entry === 'serve' && engine === 'ironrsm';

const named = (rows: typeof everyCase) =>
  rows.map((row) => [`${row.service} ${row.entry} ${row.engine}`, row] as const);

describe('deployment:', () => {
  it.each(named([...deployed.filter(isInCi), ...campaignOnly(...deployed.filter((row) => !isInCi(row)))]))(
    '%s takes an edit, and no reply of the old code follows one of the new',
    async (_, { service, entry, engine }) => {
      const first = imageOf(service);
      const cluster = new LibraryCluster(engine, entry, first);
      await cluster.found();
      await cluster.call(2);
      // A start with all libraries takes long, and deployments.integration.test.ts rolls back in CI.
      const isThorough = isCampaign && service === 'all';
      if (isThorough) await deploy(cluster, { ...first, comment: 'Books an order, and replies.' });
      const previous = cluster.active;
      await deploy(cluster, { ...previous, rate: 3 });
      if (isThorough) await deploy(cluster, { ...previous });
      await cluster.verify();
    },
  );
});

describe.runIf(isCampaign)('operations:', () => {
  it.each([
    ['tsx', 'raft'],
    ['all', 'ironrsm'],
  ])('%s serve %s goes through a deployment, a join and a restore', async (service, engine) => {
    const first = imageOf(service);
    const cluster = new LibraryCluster(engine, 'serve', first);
    await cluster.found();
    await cluster.call(2);
    await deploy(cluster, { ...first, rate: 3 });
    await cluster.replace('b');
    await cluster.call(3);
    await cluster.restore();
    await cluster.call(3);
    await cluster.verify();
  });
});

describe.runIf(isCampaign)('upgrade from the last release:', () => {
  it.skipIf(whyNoBuild(lastRelease) !== undefined).each(named(upgraded))(
    '%s runs unchanged, and then takes changed logic',
    async (_, { service, entry, engine }) => {
      const current = imageOf(service);
      const old = imageOf(service, dirname(dirname(earlierBuild(lastRelease).bin)));
      const cluster = new LibraryCluster(engine, entry, old);
      await cluster.found();
      await cluster.call(2);
      for (const id of ids) {
        // This release must replay the write-ahead log that the kill leaves.
        await cluster.stop(id, id === 'a' ? 'SIGKILL' : 'SIGTERM');
        await cluster.mustStart(id, current);
        await cluster.call(1);
      }
      await Promise.all([...ids].map((id) => cluster.nodes[id].printed('"event":"versionActive","version":10')));
      cluster.activate(current);
      await cluster.call(2);
      await deploy(cluster, { ...current, rate: 3 });
      await cluster.verify();
    },
  );
});
