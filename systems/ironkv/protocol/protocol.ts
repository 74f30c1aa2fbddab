/**
 * The protocol of an IronKV host: a hash table spread over hosts, whose ranges move between them by single delivery
 * (README.md; IronFleet, SOSP 2015, section 5.2).
 */
import { actionsOf, anytime, protocolOf, type StepOf } from '../../../src/protocol/actions.js';
import type { KvMessage } from '../shared/messages.js';
import { processOpen } from './announcements.js';
import { buried, perhapsOver } from './contents.js';
import { announced, firstResendMs, introduced, processAck, processDeliver, resent, tookLeave } from './deliveries.js';
import { delegated, informed, toldWhose } from './handover.js';
import { processRequest } from './requests.js';
import { processMember } from './roster.js';
import { expired } from './sessions.js';
import { nothingObserved, processShard, processStatusRequest, processTakeBack } from './shards.js';
import { type HostState, initHost } from './state.js';
import { processUpgrade } from './upgrade.js';
import { oldVersions, versionsDropped } from './versions.js';

export * from './delegation-map.js';
export { hasLeft } from './roster.js';
export * from './state.js';
export { watchedIn } from './versions.js';

const { on, onAt, when, choosing } = actionsOf<HostState, KvMessage>();

/** Positions of the moves, the oldest first. */
const moves = (s: HostState): readonly number[] => [...s.moves.keys()];

/** Indices of the other hosts. */
const peers = (s: HostState): readonly number[] => [...s.peers.keys()];

/**
 * The protocol that judges every host. Each action that consumes a packet takes every one of its kind, if only without
 * effect, so that none is ignored of which a host has a use.
 */
export const ironkvProtocol = protocolOf('ironkv', initHost, {
  request: onAt('request', processRequest),
  open: onAt('open', processOpen),
  shard: on('shard', processShard),
  takeBack: onAt('takeBack', processTakeBack),
  member: on('member', processMember),
  answerStatus: choosing(nothingObserved).on('statusRequest', processStatusRequest),
  deliver: onAt('deliver', processDeliver),
  ack: on('ack', processAck),
  upgrade: on('upgrade', processUpgrade),
  expire: when(expired),
  bury: choosing(perhapsOver).at(anytime, buried),
  dropVersions: choosing(oldVersions).when(versionsDropped),
  introduce: choosing(peers).at(anytime, introduced),
  announce: choosing(peers).at(anytime, announced),
  settle: choosing(peers).at(anytime, toldWhose),
  inform: choosing(moves).at(anytime, informed),
  delegate: choosing(moves).at(anytime, delegated),
  farewell: choosing(peers).at(anytime, tookLeave),
  resend: choosing(peers).at(firstResendMs, resent),
});

/** One step of a host. */
export type KvStep = StepOf<typeof ironkvProtocol>;
