/** Invariants about what the leader answers without the log (README.md, "Reads"). */
import { type ClusterInvariant, everyHost, everyPacket } from '../../../../src/refinement/cluster/cluster.js';
import { holds, violated } from '../../../../src/spec/check.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Replica } from '../../protocol/protocol.js';
import type { RsmMessage } from '../../shared/messages.js';
import { readName } from '../../spec.js';
import { ballotOrder, type RsmCluster, type RsmHistory } from '../history/history.js';
import { reachedBy } from './replicas.js';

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

// Of steps: a replica may promise a higher ballot once it has confirmed.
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

// Sound by change: how far a replica has come, in whichever life, only grows.
const answersHoldWhatWasChosen: Invariant = everyPacket(
  'a read is answered by who has executed all that was chosen when it was asked',
  'Ongaro, Consensus: Bridging Theory and Practice, section 6.4; IronFleet RSL answers no reads without the log',
  'answer',
  ({ source, target, message }, c) => {
    const chosen = c.history.reads.get(readName(target, message))?.opn;
    if (!c.hosts.has(source) || message.value === null) return undefined;
    const opsComplete = reachedBy(source, c);
    return chosen !== undefined && chosen <= opsComplete ? undefined : { chosen: chosen ?? 'never asked', opsComplete };
  },
);

/** Weakest first. */
export const readInvariants: readonly Invariant[] = [
  countedConfirmationsWereSent,
  confirmedIsNotOutbid,
  answersHoldWhatWasChosen,
];
