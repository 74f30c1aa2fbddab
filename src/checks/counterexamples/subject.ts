/** A system as the shrinker sees it. */
import type * as fc from 'fast-check';
import type { Codec } from '../../network/codec/codec.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import type { PlainConstants } from './plain-constants.js';
import type { DrawnCluster } from './recorder.js';
import { execute } from './scheduled-run.js';
import type { Subject } from './search.js';

/** Hides a system's types. Without `plain`, the shrinker cannot remove hosts from a cluster. */
export const subjectOf = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  plain: PlainConstants<T['constants']> | undefined,
): Subject<DrawnCluster<T['constants']>> => {
  const { codec } = system.definition.refinement;
  return {
    run: (cluster, schedule, judged, clients) => execute(system, cluster, schedule, { judged, clients }),
    keepsClocks: system.claims.clocks !== undefined,
    hostsOf: ({ hosts }) => hosts,
    without: (cluster, host) => plain && withoutHost(plain, cluster, host),
    tagOf: (bytes) => {
      const message = codec.decode(bytes);
      return E.isRight(message) ? message.right.tag : '';
    },
    simpler: (bytes) => simplerMessages(system.strangers, codec, bytes),
  };
};

const withoutHost = <C>(
  plain: PlainConstants<C>,
  { constants, hosts }: DrawnCluster<C>,
  host: EndPoint,
): DrawnCluster<C> | undefined => {
  const described = plain.describe(constants);
  const restored = plain.restore({ ...described, nodes: described.nodes.filter(({ address }) => address !== host) });
  return E.isLeft(restored) ? undefined : { constants: restored.right, hosts: hosts.filter((h) => h !== host) };
};

/** Applies fast-check's shrinking to a message, which the generator need not have produced. */
function* simplerMessages<M>(messages: fc.Arbitrary<M>, codec: Codec<M>, bytes: Uint8Array): Iterable<Uint8Array> {
  const message = codec.decode(bytes);
  if (E.isLeft(message) || !messages.canShrinkWithoutContext(message.right)) return;
  for (const simpler of messages.shrink(message.right, undefined)) yield codec.encode(simpler.value);
}
