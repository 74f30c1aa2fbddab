/** Applies state transfer to the Multi-Paxos roles (README.md, "catchUpRequest" to "statePiece"). */
import * as transfer from '../../../src/replication/protocol/transfer.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { RsmMessage } from '../shared/messages.js';
import { inConfiguration } from './configurations.js';
import { owedOnly } from './election.js';
import { addressOf, type Effect, type Inbound, indexOf, nothing, type Replica, withRoles } from './state.js';

/** Restores the single V8 object shape that `withRoles` maintains, after the library has copied a state by spread. */
const reshaped = (before: Replica, { state, sends }: Effect): Effect => ({
  state: state === before ? state : withRoles(state, {}),
  sends,
});

/** Any known replica may supply decided batches and states. */
export const processTransfer = (s: Replica, source: EndPoint, m: RsmMessage, scale?: number): Effect => {
  const effect = reshaped(s, transfer.processTransfer(s, source, m, scale));
  const { opsComplete } = effect.state.executor;
  if (opsComplete === s.executor.opsComplete) return effect;
  const slots = transfer.below(s.learner.slots, opsComplete);
  const state = withRoles(effect.state, { learner: { maxBal: s.learner.maxBal, slots } });
  return nothing(inConfiguration(s, withRoles(state, { election: owedOnly(state) })));
};

/** Requests more batches. Returns `undefined` unless this replica is idle and has yet to ask a peer that is ahead. */
export const catchUpContinued = (s: Replica): Effect | undefined => {
  const effect = transfer.catchUpContinued(s);
  return effect && reshaped(s, effect);
};

/** Makes an idle replica catch up from `source`, which is in a later configuration and so has executed more. */
export const newsHeard = (s: Replica, source: EndPoint): Replica =>
  reshaped(s, nothing(transfer.newsHeard(s, source))).state;

/** Retries or abandons the inbound state of a stalled replica. */
export const inboundChecked = (s: Replica, inbound: Inbound): Effect =>
  reshaped(s, transfer.inboundChecked(s, inbound));

/** The other members that are known to have executed more. */
export const replicasAhead = (s: Replica): readonly number[] => {
  const me = indexOf(s);
  return s.acceptor.checkpoints.flatMap((opn, i) => (i !== me && opn > s.executor.opsComplete ? [i] : []));
};

/** A stalled replica asks to catch up. Not enabled if `index` is not ahead, or is null although a peer is ahead. */
export const askedAhead = (s: Replica, index: number | null): Effect | undefined => {
  const ahead = replicasAhead(s);
  if (index === null) return ahead.length > 0 ? undefined : nothing(s);
  return ahead.includes(index) ? reshaped(s, transfer.askedToCatchUp(s, addressOf(s, index))) : undefined;
};
