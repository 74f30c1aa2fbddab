/** `ironkeel demo --keep`: both systems under load, on the clusters and the dashboard of `ironkeel dev`. */
import { dashboardRoutes } from '../dashboard/routes.js';
import { controlRoutes } from '../dev/routes.js';
import { interrupted, listen, type WebFlags } from '../web-port.js';
import { replicas, shardedHosts } from './exhibits.js';
import { type RunningExhibit, startExhibit } from './running-exhibit.js';

/** Runs until Ctrl-C. */
export const runPlayground = async (flags: WebFlags, say: (line: string) => void): Promise<void> => {
  const clusters: RunningExhibit[] = [];
  const routes = {
    ...dashboardRoutes('Demo', () => ({ clusters: clusters.map(({ live }) => live.panel) })),
    ...controlRoutes(() => clusters.map(({ live }) => live)),
  };
  const server = await listen(flags, { isPrivate: false, routes });
  try {
    clusters.push(...(await Promise.all([replicas, shardedHosts].map(startExhibit))));
    for (const cluster of clusters) cluster.startLoad();
    const config = clusters[0]?.configFile;
    const stopped = interrupted();
    say('');
    say('IronRSM and IronKV now run on new clusters until Ctrl-C. Use the replicas from another terminal:');
    say(`  npx ironkeel client --config ${config} set greeting hello`);
    say(`  npx ironkeel client --config ${config} get greeting`);
    say(`  npx ironkeel status --config ${config}`);
    say('Kill a node, cut it off, move a shard or inject a bug from the dashboard:');
    say(`  ${server.url}`);
    await stopped;
  } finally {
    await server.close();
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  }
};
