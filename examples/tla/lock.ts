/** The lock with Lock.tla as its spec. Try `ironkeel simulate examples/tla/lock.ts`. */
import { fileURLToPath } from 'node:url';
import { defineSystem } from 'ironkeel';
import {
  type LockConfiguration,
  type LockHistory,
  type LockMessage,
  lock,
  lockCluster,
  type Node,
} from 'ironkeel/systems/lock';
import { tlaRefinement } from 'ironkeel/tla';

/** The variables of Lock.tla. */
interface Variables {
  readonly history: readonly { readonly epoch: number; readonly holder: string }[];
}

export const cluster = (configuration: LockConfiguration) => {
  const { nodes } = configuration;
  const first = { epoch: 1, holder: nodes[0] as string };
  const refinement = tlaRefinement<Node, LockMessage, LockHistory, Variables>(
    fileURLToPath(new URL('Lock.tla', import.meta.url)),
    {
      constants: { Nodes: new Set(nodes), First: first.holder },
      init: { history: [first] },
      // The lock changes hands when a node first sends the transfer.
      abstract: ({ hosts, sent }) => {
        const grants = sent
          .tagged('transfer')
          .flatMap(({ source, target, message }) =>
            hosts.has(source) && message.tag === 'transfer' ? [{ epoch: message.epoch, holder: target }] : [],
          );
        return { history: [first, ...grants.toSorted((a, b) => a.epoch - b.epoch)] };
      },
      justifies: 'Justified',
    },
  );
  return { ...lockCluster(configuration), refinement };
};

const { protocol, schema, parameters, constants, fixed } = lock.parts;
const simulation = { nodes: [2, 4], parameters: () => ({}), liveUnder: [] } as const;

export default defineSystem({ protocol, schema, parameters, constants, fixed, cluster, simulation });
