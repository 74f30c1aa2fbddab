/** The invariants that hold whichever engine orders the log. */
import type { ClusterInvariant, Tagged } from '../../../refinement/cluster/cluster.js';
import type { ServiceReplica } from '../../protocol/state.js';
import type { ServiceHistory } from '../history/history.js';
import { answersHoldWhatWasChosen, repliesAreToTheirRequests, suppliesAreBounded } from './answers.js';
import { executionIsBounded } from './bounds.js';
import { decidedWasChosen, logEntriesWereChosen, logIsWhole, statesAreFolds, suppliedWereChosen } from './states.js';
import { piecesAreOfTheFold, suppliedOperationsWereChosen } from './transfer.js';

const weakestFirst = {
  decidedWasChosen,
  suppliedWereChosen,
  logEntriesWereChosen,
  logIsWhole,
  statesAreFolds,
  executionIsBounded,
  suppliedOperationsWereChosen,
  piecesAreOfTheFold,
  answersHoldWhatWasChosen,
  repliesAreToTheirRequests,
  suppliesAreBounded,
};

/** The invariants by name, for an engine that places them among its own. They ignore its own kinds of messages. */
export const namedServiceInvariants = <
  S extends ServiceReplica,
  M extends Tagged,
  G extends ServiceHistory,
>(): Readonly<Record<keyof typeof weakestFirst, ClusterInvariant<S, M, G>>> => weakestFirst as never;

/** All of them, the weakest first. */
export const serviceInvariants = <
  S extends ServiceReplica,
  M extends Tagged,
  G extends ServiceHistory,
>(): readonly ClusterInvariant<S, M, G>[] => Object.values(namedServiceInvariants<S, M, G>());
