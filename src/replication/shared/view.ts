/** Views identify the leader to clients. IronRSM's ballots are its views. */
import type { IronSchemable } from '../../network/codec/schema.js';
import { Ord } from '../../spec/prelude.js';
import { ballotSpan, replicasMax } from './requests.js';

/**
 * A ballot: ordered by seqno, then by the proposer's index (as in IronFleet's IronRSL). The seqno names the
 * configuration too, so that every ballot of a later one is higher.
 */
export interface Ballot {
  readonly seqno: number;
  readonly proposer: number;
}

/** The total order of ballots. */
export const ballotOrd: Ord.Ord<Ballot> = Ord.fromCompare((a, b) => {
  if (a.seqno !== b.seqno) return a.seqno < b.seqno ? -1 : 1;
  if (a.proposer !== b.proposer) return a.proposer < b.proposer ? -1 : 1;
  return 0;
});

/** The configuration to which a ballot belongs. */
export const configurationOf = ({ seqno }: Ballot): number => 1 + Math.floor(seqno / ballotSpan);

/** The lowest ballot of a configuration. No replica proposes in it. */
export const firstBallotOf = (configuration: number): Ballot => ({
  seqno: (configuration - 1) * ballotSpan,
  proposer: 0,
});

/** A leader hint. Clients never follow a lower view, so two replicas cannot redirect them back and forth. */
export type View = Ballot;

/** The view in which the member at index `leader` leads `configuration`. `epoch`, such as a term, is below 2^32. */
export const viewOf = (configuration: number, epoch: number, leader: number): View => ({
  seqno: (configuration - 1) * ballotSpan + (epoch % ballotSpan),
  proposer: leader,
});

/** A view in a message. */
export const viewFields = <S>(S: IronSchemable<S>) =>
  S.struct<Ballot>({ seqno: S.nat, proposer: S.int(0, replicasMax - 1) });
