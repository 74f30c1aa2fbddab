/** Invariants on reads that bypass the log (README.md, "Reads"). */

import { type ClusterInvariant, everyHost } from '../../../../src/refinement/cluster/cluster.js';
import { namedServiceInvariants } from '../../../../src/replication/refinement/invariants/invariants.js';
import { holds, violated } from '../../../../src/spec/check.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Replica } from '../../protocol/protocol.js';
import type { RsmMessage } from '../../shared/messages.js';
import { ballotOrder, type RsmCluster, type RsmHistory } from '../history/history.js';

type Invariant = ClusterInvariant<Replica, RsmMessage, RsmHistory>;

const countedConfirmationsWereSent: Invariant = everyHost(
  'a leader counts confirmations that were sent, for its ballot and the round that it counts them for',
  'Ongaro, Consensus: Bridging Theory and Practice, section 6.4',
  ({ proposer: { ballot }, reads, executor }, target, c: RsmCluster) => {
    for (const [sender, round] of reads.confirmed.entries()) {
      const source = executor.machine.membership.members[sender]?.address as EndPoint;
      if (round > 0 && !c.sent.has({ source, target, message: { tag: 'confirmed', ballot, round } }))
        return { sender, ballot, round };
    }
    return undefined;
  },
);

// Checked per step, because a replica may promise a higher ballot after it has confirmed.
const confirmedIsNotOutbid: Invariant = {
  name: 'a replica confirms no ballot below one that it has promised',
  source: 'Ongaro, Consensus: Bridging Theory and Practice, section 6.4',
  check: () => holds,
  checkChange: (_, { before, sends }) => {
    const promised = before?.acceptor.maxBal;
    for (const { message } of sends) {
      if (promised !== undefined && message.tag === 'confirmed' && ballotOrder(message.ballot, promised) < 0)
        return violated('INVARIANT', confirmedIsNotOutbid.name, { confirmed: message.ballot, promised });
    }
    return holds;
  },
};

const service = namedServiceInvariants<Replica, RsmMessage, RsmHistory>();

/** The invariants on reads, the weakest first. */
export const readInvariants: readonly Invariant[] = [
  countedConfirmationsWereSent,
  confirmedIsNotOutbid,
  service.answersHoldWhatWasChosen,
];
