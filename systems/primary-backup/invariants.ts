/** Why it is safe: what is true of every reachable state of a cluster, weakest first. */
import {
  type Change,
  type Cluster,
  type ClusterInvariant,
  type ClusterModel,
  everyEntry,
  everyPacket,
  everyStep,
  ofHistory,
} from '../../src/refinement/cluster/cluster.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { Configuration } from './configuration.js';
import type { CounterMessage } from './messages.js';
import type { Node } from './protocol.js';
import { type CounterSpec, counterService, type Request, same } from './spec.js';

/** Ghost: the requests that the primary sent to its backup, in their order. */
export interface CounterHistory {
  readonly proposed: Request[];
}

type Invariant = ClusterInvariant<Node, CounterMessage, CounterHistory>;

const remember = (
  { proposed }: CounterHistory,
  { sends }: Change<Node, CounterMessage>,
  { hosts }: Cluster<Node, CounterMessage, CounterHistory>,
): void => {
  for (const { source, message } of sends)
    if (hosts.has(source) && message.tag === 'replicate' && message.count === proposed.length + 1)
      proposed.push(message);
};

const source = 'Verdi, PLDI 2015: primary-backup';

const invariants = (primary: EndPoint, backup: EndPoint): readonly Invariant[] => [
  everyStep('the count never goes back', source, (before, after) =>
    after.count >= before.count ? undefined : { node: after.me, before: before.count, after: after.count },
  ),
  everyPacket('one request for each count', source, 'replicate', ({ source: from, message }, { history }) =>
    from !== primary || same(history.proposed[message.count - 1], message) ? undefined : { ...message },
  ),
  everyEntry(
    "a client's entry names a request that was proposed for that count",
    source,
    (node: Node) => node.last,
    ({ seqno, count }, client, _, host, { history }) =>
      same(history.proposed[count - 1], { client, seqno }) ? undefined : { host, client, seqno, count },
  ),
  ofHistory('the backup is level with the primary, or one ahead', source, ({ hosts }) => {
    const [first, second] = [hosts.get(primary)?.count ?? 0, hosts.get(backup)?.count ?? 0];
    return second === first || second === first + 1 ? undefined : { primary: first, backup: second };
  }),
  everyPacket(
    'no client gets a reply before the backup has the update',
    source,
    'incremented',
    ({ source: from, message }, { hosts }) =>
      from !== primary || message.count <= (hosts.get(backup)?.count ?? 0) ? undefined : { ...message },
  ),
];

/** What is stated over both nodes and their clients. */
export const counterCluster = ({
  nodes,
}: Configuration): ClusterModel<Node, CounterMessage, CounterHistory, CounterSpec, Request> => {
  const [primary, backup] = nodes as [EndPoint, EndPoint];
  return {
    history: () => ({ proposed: [] }),
    remember,
    invariants: invariants(primary, backup),
    refinement: {
      service: counterService(primary),
      // An increment happens when the primary executes it; every other step is a stutter.
      steps: (_, { host, before, after }) =>
        host === primary && before?.pending !== undefined && after !== undefined && after.count > before.count
          ? [{ client: before.pending.client, seqno: before.pending.seqno }]
          : [],
      abstract: ({ sent }) => {
        const executed: Request[] = [];
        for (const { source, target, message } of sent.tagged('incremented'))
          if (source === primary && message.tag === 'incremented')
            executed[message.count - 1] = { client: target, seqno: message.seqno };
        return { executed };
      },
    },
  };
};
