/** Why IronKV is safe: README.md, "Invariants", weakest first. */

import { loadsAreOfTheKeys, ordersAreAnsweredTruly } from './admin-commands.js';
import { boundsAreAnnounced, sessionsAreAnnounced } from './announcements.js';
import { answeredRequestsFit, redirectsAreOfTheMap, refusalsAreTrue } from './answers.js';
import { tablesAreBounded } from './bounds.js';
import type { Invariant } from './form.js';
import {
  executedIsKnown,
  floorsWereAsked,
  recordsAreTrue,
  sessionsAreBounded,
  sessionsAreOpenedOnce,
  stampsAreUnique,
  toldIsTold,
} from './knowledge.js';
import { rostersAgree, whoLeftHasNothing } from './members.js';
import { nextIsTrue, nothingTooLate, orderIsKept } from './order.js';
import {
  delegateIsWellFormed,
  eachKeyClaimedInExactlyOnePlace,
  endsAreOfKeys,
  mapIsCanonical,
  movesAreOwned,
  onlyTheAllowedMove,
  piecesAreNobodys,
  redirectsLeadAway,
  storedKeysAreOwned,
} from './ownership.js';
import {
  acksAreOfReceived,
  knowledgeGrows,
  onlySentIsReceived,
  seqnosAreUnique,
  unackedBytesAreBounded,
  unackedIsSequential,
} from './streams.js';
import { versionsAreOwned } from './versions.js';

/** The invariants, in the order in which they are checked. */
export const ironkvInvariants: readonly Invariant[] = [
  knowledgeGrows,
  rostersAgree,
  onlyTheAllowedMove,
  mapIsCanonical,
  delegateIsWellFormed,
  seqnosAreUnique,
  onlySentIsReceived,
  acksAreOfReceived,
  unackedIsSequential,
  unackedBytesAreBounded,
  movesAreOwned,
  piecesAreNobodys,
  eachKeyClaimedInExactlyOnePlace,
  whoLeftHasNothing,
  storedKeysAreOwned,
  endsAreOfKeys,
  versionsAreOwned,
  redirectsLeadAway,
  redirectsAreOfTheMap,
  refusalsAreTrue,
  answeredRequestsFit,
  ordersAreAnsweredTruly,
  loadsAreOfTheKeys,
  sessionsAreOpenedOnce,
  boundsAreAnnounced,
  sessionsAreAnnounced,
  stampsAreUnique,
  sessionsAreBounded,
  tablesAreBounded,
  floorsWereAsked,
  nothingTooLate,
  nextIsTrue,
  orderIsKept,
  recordsAreTrue,
  toldIsTold,
  executedIsKnown,
];
