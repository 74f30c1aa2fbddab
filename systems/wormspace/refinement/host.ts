/** The abstraction function from the host to the protocol, and its inverse. No other file knows both sides. */
import { type Component, type EndPoint, type NodeHealth, table } from '../../../src/refinement/index.js';
import { WormHost } from '../host/host.js';
import type { Node } from '../protocol/state.js';
import type { Configuration } from '../shared/configuration.js';
import { healthOf } from './health.js';

type Part = Component<WormHost, Node>;

const whole = (name: string, host: (h: WormHost) => unknown, protocol: (s: Node) => unknown): Part => ({
  kind: 'whole',
  name,
  host,
  protocol,
});

export const createHost = (constants: Configuration, me: EndPoint): WormHost => new WormHost(constants, me);

// biome-ignore format: one component for each line
export const components: readonly Part[] = [
  whole('me', (h) => h.me, (s) => s.me),
  whole('constants', (h) => h.configuration, (s) => s.constants),
  whole('incarnation', (h) => h.library.operations.incarnation, (s) => s.library.incarnation),
  whole('nonce', (h) => h.library.operations.nonce, (s) => s.library.nonce),
  table('operations', (h) => h.library.operations.open, (s) => s.library.operations),
  table('spent', (h) => h.library.spent, (s) => s.library.spent),
  whole('allocated', (h) => h.library.operations.allocated, (s) => s.library.allocated),
  whole('trimmed', (h) => h.library.operations.trimmed.segments, (s) => s.library.trimmed),
  whole('head', (h) => h.library.operations.head, (s) => s.library.head),
  whole('retryAtMs', (h) => h.library.retryAtMs, (s) => s.library.retryAtMs),
  table('cells', (h) => h.store.cells, (s) => s.store.cells),
  table('segments', (h) => h.store.segments, (s) => s.store.segments),
  whole('watermarks', (h) => h.store.watermarks.segments, (s) => s.store.watermarks),
  whole('link', (h) => h.link.state, (s) => s.link),
];

export const restore = (host: WormHost, { library, store, link }: Node): void => {
  const { operations } = host.library;
  operations.incarnation = library.incarnation;
  operations.nonce = library.nonce;
  operations.allocated = [...library.allocated];
  operations.trimmed.segments = [...library.trimmed];
  operations.head = library.head;
  for (const [nonce, operation] of library.operations)
    operations.open.set(nonce, { ...operation, replies: [...operation.replies] });
  for (const [slot, spent] of library.spent) host.library.spent.set(slot, spent);
  host.library.retryAtMs = library.retryAtMs;
  for (const [key, { promised, voted, value, watchers }] of store.cells)
    host.store.cells.set(key, { promised, voted, value, watchers });
  for (const [segment, ballot] of store.segments) host.store.segments.set(segment, ballot);
  host.store.watermarks.segments = [...store.watermarks];
  host.link.state = { ...link, seals: link.seals && [...link.seals], heardMs: [...link.heardMs] };
};

export const health = ({ configuration, store, library, link, role }: WormHost): NodeHealth =>
  healthOf(configuration, {
    role,
    registers: store.cells.size,
    segments: store.segments.size,
    calls: library.operations.open.size,
    epoch: link.state.chain.epoch,
  });
