/** The identity in the headers of a node's WAL and of its audit journal. */
import type { JournalIdentity } from '../host/journal/index.js';
import { firstConfiguration } from '../network/incarnation-filter.js';
import { type ClusterDescription, writtenNode } from '../refinement/definition.js';
import type { EndPoint } from '../spec/endpoint.js';

/** A cluster with its name and the name of its system. */
export interface NamedCluster extends ClusterDescription {
  readonly cluster: string;
  readonly system: string;
}

/** The journal identity of the node at `me`. */
export const journalIdentity = (
  { cluster, system, application, nodes, administrators, parameters }: NamedCluster,
  me: EndPoint,
): Omit<JournalIdentity, 'incarnation'> => ({
  ...{ system, cluster, configuration: firstConfiguration, application: application ?? null },
  ...{ nodes: nodes.map(writtenNode), parameters },
  node: nodes.find(({ address }) => address === me)?.id ?? me,
  ...(administrators && { administrators }),
});
