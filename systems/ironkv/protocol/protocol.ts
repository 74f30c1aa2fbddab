/**
 * The protocol of an IronKV host: a sharded hash table whose ranges move between hosts over reliable streams
 * (README.md; IronFleet, SOSP 2015, section 5.2).
 */

import { actionsOf, anytime, type StepOf, uncheckedProtocolOf } from '../../../src/protocol/actions.js';
import type { KvMessage } from '../shared/messages.js';
import { WorkEstimate } from '../shared/work-estimate.js';
import { processOpen } from './announcements.js';
import { buried, perhapsOver } from './contents.js';
import {
  announced,
  firstResendMs,
  introduced,
  processAck,
  processDeliver,
  processFullAck,
  resent,
  tookLeave,
} from './deliveries.js';
import { delegated, informed, toldWhose } from './handover.js';
import { firstSnapshotEndMs, processSnapshot, snapshotsEnded, withFlips } from './key-snapshots.js';
import { processRequest } from './requests.js';
import { processMember } from './roster.js';
import { expired } from './sessions.js';
import { nothingObserved, processShard, processStatusRequest, processTakeBack } from './shards.js';
import { type HostState, initHost } from './state.js';
import { hasLeaped, nextTickMs, ticked } from './ticks.js';
import { processQuota, processUpgrade } from './upgrade.js';
import { oldVersions, versionsDropped } from './versions.js';

export * from './delegation-map.js';
export { snapshotsIn } from './key-snapshots.js';
export { hasLeft } from './roster.js';
export * from './state.js';
export { watchedIn } from './versions.js';

const { on, onAt, at, when, choosing } = actionsOf<HostState, KvMessage>();

/** Positions of the moves, the oldest first. */
const moves = (s: HostState): readonly number[] => [...s.moves.keys()];

/** Indices of the other hosts that have not left. */
const peers = (s: HostState): readonly number[] => [...s.peers.keys()];

const actions = uncheckedProtocolOf('ironkv', initHost, {
  request: onAt('request', (s, packet, now) =>
    hasLeaped(s, now) ? undefined : withFlips(s, processRequest(s, packet, now)),
  ),
  open: onAt('open', processOpen),
  shard: on('shard', processShard),
  takeBack: onAt('takeBack', (s, packet, now) =>
    hasLeaped(s, now)
      ? undefined
      : withFlips(s, (packet.message.full ? processFullAck : processTakeBack)(s, packet, now)),
  ),
  member: on('member', processMember),
  answerStatus: choosing(nothingObserved).on('statusRequest', processStatusRequest),
  keySnapshot: onAt('statusRequest', processSnapshot),
  deliver: onAt('deliver', (s, packet, now) =>
    hasLeaped(s, now) ? undefined : withFlips(s, processDeliver(s, packet, now)),
  ),
  ack: on('ack', processAck),
  upgrade: on('upgrade', (s, packet) => processQuota(s, packet) ?? processUpgrade(s, packet)),
  expire: when(expired),
  bury: choosing(perhapsOver).at(anytime, (s, now, key) =>
    hasLeaped(s, now) ? undefined : withFlips(s, buried(s, now, key)),
  ),
  dropVersions: choosing(oldVersions).when(versionsDropped),
  introduce: choosing(peers).at(anytime, introduced),
  announce: choosing(peers).at(anytime, announced),
  settle: choosing(peers).at(anytime, toldWhose),
  inform: choosing(moves).at(anytime, informed),
  delegate: choosing(moves).at(anytime, (s, now, move) =>
    hasLeaped(s, now) ? undefined : withFlips(s, delegated(s, now, move)),
  ),
  farewell: choosing(peers).at(anytime, tookLeave),
  resend: choosing(peers).at(firstResendMs, resent),
  endSnapshots: at(firstSnapshotEndMs, snapshotsEnded),
  // Has the same effect as `tick`, but with a due time, so that an idle node without host code wakes up for it.
  wake: at(nextTickMs, ticked),
  // Last, so that `seenMs` is up to date when a step ends.
  tick: at(anytime, ticked),
});

/** A value up to this length does not count toward the size of a step or of a group's entry. */
const shortValueBytesMax = 4096;

/** After messages that are not applied yet, any key may have a value of the greatest length. */
const estimateWork = ({ table, constants }: HostState, isCurrent: boolean): ((message: KvMessage) => number) => {
  const longest = constants.configuration.parameters.valueBytesMax;
  const get = (key: string) => (isCurrent ? table.get(key) : { length: longest });
  const estimate = new WorkEstimate({ longest, get }, shortValueBytesMax);
  return (message) => estimate.add(message);
};

/**
 * The protocol against which every host is checked. Each action that consumes a packet accepts any packet of its kind,
 * possibly without effect. A host therefore cannot ignore a useful packet, except between a leap of its clock and the
 * next `tick`.
 */
export const ironkvProtocol: typeof actions = { ...actions, estimateWork };

/** One step of a host. */
export type KvStep = StepOf<typeof ironkvProtocol>;
