/** The routes of a dashboard with buttons. Only the commands that run the nodes themselves have them. */
import { basename } from 'node:path';
import { UsageError } from '../../platform/outcome.js';
import { htmlReply, jsonReply, type Reply, type Routes, textReply } from '../../web/server.js';
import { exportedViewer, type Viewable } from '../../web/viewer-page.js';
import { openViewable } from '../viewer/open.js';
import type { LiveCluster } from './live-cluster.js';

/** A request names an event and never a path, so it can open only a trace that one of the nodes saved. */
const traceOf = async (cluster: LiveCluster | undefined, event: string | null): Promise<Reply> => {
  const file = cluster?.panel.view.events.find(({ id }) => String(id) === event)?.refusal?.traceFile;
  if (file === undefined) return textReply(404, 'The dashboard no longer has that event, or it has no trace.');
  const viewable = await openViewable([file]).catch((error: unknown): Viewable => {
    if (!(error instanceof UsageError)) throw error;
    return { view: { tag: 'problem', source: basename(file), sentences: error.sentences } };
  });
  return htmlReply(exportedViewer(viewable));
};

export const controlRoutes = (clusters: () => readonly LiveCluster[]): Routes => {
  const named = (query: URLSearchParams): LiveCluster | undefined =>
    clusters().find(({ panel }) => panel.view.cluster === query.get('cluster'));
  return {
    'GET /trace': (query) => traceOf(named(query), query.get('event')),
    'POST /action': async (query) => {
      const result = await named(query)?.act(query.get('action'), query.get('node') ?? undefined);
      return result === undefined ? textReply(404, 'There is no such cluster.') : jsonReply(result);
    },
  };
};
