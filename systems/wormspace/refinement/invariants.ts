/** The invariants of the servers. The register's monitor, which `provides` adds, checks every call against the spec. */
import {
  type ClusterInvariant,
  type ClusterModel,
  equalValues,
  everyEntry,
  everyHost,
  everyStep,
  holds,
  O,
} from '../../../src/refinement/index.js';
import type { Node } from '../protocol/state.js';
import { isTrimmed } from '../protocol/store.js';
import { segmentOfKey } from '../shared/addresses.js';
import type { WormMessage } from '../shared/messages.js';

const source = 'systems/wormspace/README.md, "Why it is safe"';

/** These relate servers only, because an audit has no journals of the libraries outside the cluster. */
export const invariants: readonly ClusterInvariant<Node, WormMessage, object>[] = [
  everyEntry(
    'a vote is never above the promise',
    source,
    (s: Node) => s.store.cells,
    ({ voted, promised }, key, _, host) => (voted <= promised ? undefined : { host, key, voted, promised }),
  ),
  everyStep('promises and votes never go back', source, (before, { me, store }) => {
    const key = store.cells.diff(before.store.cells).find((changed) => {
      const [was, is] = [before.store.cells.get(changed), store.cells.get(changed)];
      return was !== undefined && is !== undefined && (is.promised < was.promised || is.voted < was.voted);
    });
    return key === undefined ? undefined : { host: me, key };
  }),
  everyStep('a server stores nothing at or below its watermarks', source, (before, { me, store }) => {
    const isRaised = store.watermarks !== before.store.watermarks;
    const keys = isRaised ? [...store.cells.keys()] : store.cells.diff(before.store.cells);
    const key = keys.find((other) => store.cells.has(other) && isTrimmed(store.watermarks, segmentOfKey(other)));
    return key === undefined ? undefined : { host: me, key };
  }),
  everyHost('servers in the same epoch have the same chain', source, ({ link: { chain } }, host, { hosts }) => {
    const other = [...hosts.values()].find(
      ({ link }) => link.chain.epoch === chain.epoch && !equalValues(link.chain, chain),
    );
    return other && { host, other: other.me, epoch: chain.epoch };
  }),
];

/** The system has no service besides its object. */
export const wormCluster = (): ClusterModel<Node, WormMessage, object, null, never> => ({
  history: () => ({}),
  remember: () => undefined,
  invariants,
  refinement: {
    service: {
      name: 'wormspace',
      unspecified: true,
      init: null,
      next: () => O.none,
      justifies: () => holds,
      asked: () => holds,
    },
    steps: () => [],
    abstract: () => null,
  },
});
