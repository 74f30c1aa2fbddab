/** What operators are told of a replica, whether its host or its protocol acts. */
import type { NodeHealth } from '../../src/refinement/index.js';
import { type HealthParts, healthFrom } from '../../src/replication/refinement/index.js';
import { viewOf } from '../../src/replication/shared/index.js';
import type { Control } from './protocol.js';

type Parts = Omit<HealthParts, 'view' | 'highestCheckpoint' | 'truncationPoint'>;

/** The coordinator is reported as the leader, under either policy. */
export const paxosHealth = ({ epoch, peers }: Control, parts: Parts): NodeHealth => {
  const others = peers.map(({ executed }) => executed).sort((a, b) => b - a);
  return healthFrom({
    ...parts,
    view: viewOf(parts.membership.configuration, epoch, epoch % peers.length),
    highestCheckpoint: others[0] ?? 0,
    truncationPoint: others[(peers.length >> 1) - 1] ?? parts.opsComplete,
  });
};
