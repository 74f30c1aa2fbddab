/** `ironkeel demo --keep`: both systems under load, and a dashboard with buttons. No other server has these routes. */
import { basename } from 'node:path';
import { UsageError } from '../../system/define/tools/outcome.js';
import { htmlReply, jsonReply, type Reply, type Routes, textReply } from '../../web/server.js';
import { exportedViewer, type Viewable } from '../../web/viewer-page.js';
import { dashboardRoutes } from '../dashboard/routes.js';
import { openViewable } from '../viewer/open.js';
import { interrupted, listen, type WebFlags } from '../web-port.js';
import { replicas, shardedHosts } from './exhibits.js';
import { LiveCluster } from './live-cluster.js';

/** A request names an event and never a path, so it can open only a trace that one of the demo's nodes saved. */
const traceOf = async (cluster: LiveCluster | undefined, event: string | null): Promise<Reply> => {
  const file = cluster?.panel.view.events.find(({ id }) => String(id) === event)?.refusal?.traceFile;
  if (file === undefined) return textReply(404, 'The dashboard no longer has that event, or it has no trace.');
  const viewable = await openViewable([file]).catch((error: unknown): Viewable => {
    if (!(error instanceof UsageError)) throw error;
    return { view: { tag: 'problem', source: basename(file), sentences: error.sentences } };
  });
  return htmlReply(exportedViewer(viewable));
};

const routesOf = (clusters: readonly LiveCluster[]): Routes => {
  const named = (query: URLSearchParams): LiveCluster | undefined =>
    clusters.find(({ processes }) => processes.name === query.get('cluster'));
  return {
    ...dashboardRoutes('Demo', () => ({ clusters: clusters.map(({ panel }) => panel) })),
    'GET /trace': (query) => traceOf(named(query), query.get('event')),
    'POST /action': async (query) => {
      const result = await named(query)?.act(query.get('action'), query.get('node') ?? undefined);
      return result === undefined ? textReply(404, 'There is no such cluster.') : jsonReply(result);
    },
  };
};

/** Runs until Ctrl-C. */
export const runPlayground = async (flags: WebFlags, say: (line: string) => void): Promise<void> => {
  const clusters: LiveCluster[] = [];
  const server = await listen(flags, { isPrivate: false, routes: routesOf(clusters) });
  try {
    clusters.push(...(await Promise.all([replicas, shardedHosts].map((exhibit) => LiveCluster.start(exhibit)))));
    for (const cluster of clusters) cluster.startLoad();
    const config = clusters[0]?.processes.configFile;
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
