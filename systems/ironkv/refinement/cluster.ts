/** How an IronKV cluster refines one hash table (README.md, "Invariants"; IronFleet, SOSP 2015, section 5.2.1). */
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import type { ClusterModel } from '../../../src/refinement/cluster/cluster.js';
import { equalValues } from '../../../src/refinement/values/index.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { HostState } from '../protocol/protocol.js';
import { type Outcome, textOfKey } from '../shared/commands.js';
import type { Configuration } from '../shared/configuration.js';
import { hostsMax, type KvMessage, sessionOfText } from '../shared/messages.js';
import { type KvSpec, type KvSpecStep, kvService, requestKey, writeKey } from '../spec.js';
import { emptyHistory, joiningIn, type KvCluster, type KvHistory, remember } from './history/history.js';
import { inTransit } from './invariants/form.js';
import { ironkvInvariants } from './invariants/invariants.js';
import { specStepsOf } from './spec-steps.js';

/** The union of the hosts' tables and the pairs in transit. */
const tableOf = (cluster: KvCluster): KvSpec['table'] =>
  PersistentMap.empty<string, Uint8Array>().withMutations((draft) => {
    for (const { table } of cluster.hosts.values()) for (const [key, value] of table) draft.set(key, value);
    for (const { body } of inTransit(cluster)) {
      for (const { key, value } of body.pairs) draft.set(textOfKey(key), value);
    }
  });

/** The keys with a TTL, on hosts or in transit. */
const mortalOf = (cluster: KvCluster): KvSpec['mortal'] =>
  PersistentMap.empty<string, true>().withMutations((draft) => {
    for (const { ends } of cluster.hosts.values()) for (const key of ends.keys()) draft.set(key, true);
    for (const { body } of inTransit(cluster)) {
      for (const { pair } of body.ttls) draft.set(textOfKey(body.pairs[pair]?.key ?? new Uint8Array()), true);
    }
  });

/** The union of the hosts' key versions. Versions do not move with their keys, so none is in transit. */
const watchedOf = (cluster: KvCluster): Pick<KvSpec, 'watched'> => {
  const tables = [...cluster.hosts.values()].flatMap(({ index, watched }) => (watched ? [{ index, ...watched }] : []));
  if (tables.length === 0) return {};
  const current = PersistentMap.of(tables.flatMap(({ versions }) => [...versions]));
  const highest = tables.map(({ index, issued }): [number, number] => [index, (issued - 1) * hostsMax + index]);
  return { watched: { current, highest: PersistentMap.of(highest) } };
};

/** The outcomes in the hosts' replies, by request, in the order first sent. */
const outcomesOf = (cluster: KvCluster): KvSpec['outcomes'] => {
  const outcomes = new Map<string, Outcome[]>();
  for (const { source, message: m } of cluster.sent.tagged('reply')) {
    if (m.tag !== 'reply' || !cluster.hosts.has(source)) continue;
    const key = requestKey(m.session, m.seqno);
    const known = outcomes.get(key) ?? [];
    if (!known.some((o) => equalValues(o, m.outcome))) outcomes.set(key, [...known, m.outcome]);
  }
  return PersistentMap.of(outcomes);
};

const executedOf = ({ executions }: KvHistory): KvSpec['executed'] => {
  const writes: [string, true][] = [];
  for (const [session, ofSession] of executions) {
    for (const { seqno, key } of [...ofSession.values()].flat())
      writes.push([writeKey(sessionOfText(session), seqno, key), true]);
  }
  return PersistentMap.of(writes);
};

/** The cluster's ghost history, invariants and refinement mapping. */
export const ironkvCluster = (
  configuration: Configuration,
): ClusterModel<HostState, KvMessage, KvHistory, KvSpec, KvSpecStep> => ({
  history: (hosts) => emptyHistory(configuration, hosts.values()),
  remember,
  invariants: ironkvInvariants,
  refinement: {
    service: kvService(configuration),
    steps: (_, change) => {
      const joining = joiningIn(change);
      return joining === undefined ? specStepsOf(change).steps : [{ packet: joining }];
    },
    abstract: (cluster) => ({
      hosts: PersistentMap.of(cluster.history.roster.hosts.map(({ address }): [EndPoint, true] => [address, true])),
      table: tableOf(cluster),
      mortal: mortalOf(cluster),
      executed: executedOf(cluster.history),
      outcomes: outcomesOf(cluster),
      ...watchedOf(cluster),
    }),
  },
});
