/** What operators see of a node, whether its host code or its protocol runs. */
import type { NodeHealth } from '../../../src/refinement/index.js';
import { roleOf } from '../protocol/protocol.js';
import type { Node } from '../protocol/state.js';
import { type Configuration, quorumOf } from '../shared/configuration.js';

export interface Counts {
  readonly registers: number;
  readonly segments: number;
  readonly calls: number;
  readonly epoch: number;
  readonly role: string;
}

export const healthOf = (configuration: Configuration, counts: Counts): NodeHealth => ({
  members: configuration.roles.server,
  quorum: quorumOf(configuration),
  owed: 0,
  role: counts.role,
  size: { value: counts.registers, unit: 'registers' },
  figures: {
    registers: [counts.registers, 'registers that this server stores'],
    register_segments: [counts.segments, 'segments that this server stores'],
    register_calls: [counts.calls, "open calls of this node's library"],
    register_chain_epoch: [counts.epoch, 'the epoch of the chain; 1 with Paxos'],
  },
});

export const protocolHealth = (s: Node): NodeHealth =>
  healthOf(s.constants, {
    role: roleOf(s),
    registers: s.store.cells.size,
    segments: s.store.segments.size,
    calls: s.library.operations.size,
    epoch: s.link.chain.epoch,
  });
