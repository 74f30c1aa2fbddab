/** Finds the processes and nodes that share a resource. */
import type { ResourceSetup, Use } from '../shared/resource.js';
import type { Data } from '../values/index.js';

export interface Participant {
  readonly use: Use;
  readonly self: Data;
  readonly node: number;
}

export const participantsOf = (setup: ResourceSetup): Participant[] =>
  setup.uses.flatMap((use) => setup.processesOf(use).map(({ self, node }) => ({ use, self, node })));

/** The other nodes on which a process has the resource, in ascending order. */
export const peersOf = (setup: ResourceSetup): number[] =>
  [...new Set(participantsOf(setup).map(({ node }) => node))]
    .filter((node) => node !== setup.node)
    .sort((a, b) => a - b);
