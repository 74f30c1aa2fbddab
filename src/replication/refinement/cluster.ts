/** How a cluster of any engine refines the service. */
import type { Cluster, ClusterModel, Tagged } from '../../refinement/cluster/cluster.js';
import type { Configuration } from '../shared/configuration.js';
import type { Message } from '../shared/messages.js';
import { type RsmSpec, type RsmStep, readName, rsmService } from '../spec.js';
import { ServiceHistory, specOf } from './history/history.js';

/** Rebuilds the history by replaying the committed batches. Each read keeps the position at which it was first sent. */
const refolded = ({ history }: { readonly history: ServiceHistory }): ServiceHistory => {
  const again = new ServiceHistory(history.configuration);
  for (const batch of history.chosen.values()) again.append(batch);
  for (const [name, asked] of history.reads) again.reads.set(name, asked);
  return again;
};

/**
 * The `refinement` of an engine's cluster model. `fromScratch` rebuilds the history for the periodic full check; an
 * engine that can derive its log from the sent packets should do so there.
 */
export const serviceRefinement = <S, M extends Tagged, G extends ServiceHistory>(
  configuration: Configuration,
  fromScratch: (cluster: Cluster<S, M, G>) => ServiceHistory = refolded,
): ClusterModel<S, M, G, RsmSpec, RsmStep>['refinement'] => ({
  // The spec only looks at the kinds of messages that it knows.
  service: rsmService(configuration) as never,
  steps: ({ history }, { sends }, { reads }) => {
    const asked = sends.flatMap(({ source: client, message }): RsmStep[] => {
      const m = message.tag === 'read' ? (message as Tagged as Message<'read'>) : undefined;
      return m === undefined || reads.has(readName(client, m))
        ? []
        : [{ tag: 'ask', client, reader: m.reader, number: m.number }];
    });
    if (history.appended === 0) return asked;
    return [...asked, ...history.steps.slice(-history.appended).flatMap((taken) => taken.map(({ step }) => step))];
  },
  abstract: (cluster) => specOf(fromScratch(cluster)),
});
