/** Runs the lock's real host code in the model checker, over every packet order. The judge checks each step. */
import { always, noDeadlock, sometimes } from '../../src/checks/explorer/index.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import type { Node } from './protocol.js';

interface Ring {
  readonly hosts: ReadonlyMap<EndPoint, Node>;
}

/** A ring of `size` nodes up to epoch `epochsMax`; each step takes at most `receiveMax` packets. */
export const lockHosts = (size: number, epochsMax: number, receiveMax = 2) => {
  const nodes = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  return {
    name: `host code of a lock with ${size} nodes up to epoch ${epochsMax}`,
    constants: { nodes, parameters: { holdMs: 0, resendMs: 0, receiveMax } },
    hosts: nodes,
    receiveMax,
    stepsMax: 1_000,
    within: (hosts: Ring['hosts']) => [...hosts.values()].every(({ epoch }) => epoch <= epochsMax),
    properties: [
      always<Ring>(
        'at most one node holds the lock',
        ({ hosts }) => [...hosts.values()].filter(({ role }) => role.tag === 'holding').length <= 1,
      ),
      noDeadlock(),
      sometimes<Ring>('the lock went round the whole ring', ({ hosts }) =>
        [...hosts.values()].some(({ epoch }) => epoch > size),
      ),
    ],
  };
};
