/** Which messages a replica answers at once, and which become requests for the engine to order. */

import { quotaVersion } from '../../key-value/quota.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { verdictVersion } from '../../spec/result-history.js';
import { versionSource } from '../../spec/version-source.js';
import { type Limits, limitNames } from '../shared/configuration.js';
import {
  type AdmittedMessage,
  isOfMembers,
  isTooLarge,
  type MembersRequest,
  type Message,
  managedVersion,
  type Request,
  requestDigest,
  type ServiceMessage,
  versionOf,
} from '../shared/messages.js';
import { explicitJoinVersion } from '../shared/streaming.js';
import { rollbackIn } from '../shared/verdicts.js';
import { answerAgain, endedAnswer, refusal } from './machine.js';
import { changed } from './membership.js';
import { doneOf, slotOf } from './sessions.js';
import { indexIn, membershipOf, type ServiceReplica } from './state.js';

/** How a replica handles a message. At most one field is set. With neither, the message is ignored. */
export interface Admission {
  /** To be sent back to the source. */
  readonly answer?: ServiceMessage;
  /** A request for the engine to append to the log. */
  readonly request?: Request | undefined;
}

const ignored: Admission = {};

const admitOpen = (s: ServiceReplica, client: EndPoint, { token, ordered, opener }: Message<'open'>): Admission => {
  const { sessions, time } = s.executor.machine;
  const session = sessions.tokens.get(token);
  if (session === undefined) return { request: { tag: 'open', client, token, ordered, opener } };
  return { answer: { tag: 'opened', token, session, time } };
};

const admitRequest = (s: ServiceReplica, client: EndPoint, m: Message<'request'>): Admission => {
  const { session, token, seqno, floor, until, value } = m;
  const { requestBytesMax, sessionWindow } = s.constants.configuration.parameters;
  const { sessions, time } = s.executor.machine;
  if (floor > seqno || session >= sessions.nextSession) return ignored;
  const live = sessions.live.get(session);
  if (live === undefined) return { answer: endedAnswer(sessions, session, time) };
  if (token !== live.token) return ignored;
  if (isTooLarge(value, requestBytesMax, s.constants.configuration.app))
    return { answer: refusal(m, 'REQUEST_TOO_LARGE', time) };
  if (seqno < live.floor) return ignored;
  const done = doneOf(sessions, session, seqno, sessionWindow);
  if (done !== undefined) return { answer: answerAgain(done, requestDigest(value), time) };
  if (until <= time) return { answer: refusal(m, 'TOO_LATE', time) };
  if (seqno - Math.max(live.floor, floor) >= sessionWindow) return ignored;
  return { request: { tag: 'execute', client, session, seqno, floor, until, value } };
};

const admitClose = (s: ServiceReplica, client: EndPoint, { session, token }: Message<'close'>): Admission =>
  s.executor.machine.sessions.live.get(session)?.token === token
    ? { request: { tag: 'close', client, session } }
    : ignored;

// Not simulated: only IronRSM calls this.
/** The request that makes `source` a voting member; `undefined` if it is ineligible or already is one. */
const joinRequest = (
  s: ServiceReplica,
  source: EndPoint,
  { configuration, life }: Message<'join'>,
): MembersRequest | undefined => {
  const { members, awaited, configuration: mine } = membershipOf(s);
  const index = indexIn(s, source);
  const member = index < 0 && awaited?.address === source ? members.length : index;
  if (configuration !== mine || member < 0 || members[member]?.life === life) return undefined;
  return { tag: 'replace', configuration, member, life };
};

/** The request for an admin command; `undefined` if it is unauthorized, invalid or has no effect. */
const changeRequest = (s: ServiceReplica, source: EndPoint, m: Message<'change'>): MembersRequest | undefined => {
  if (s.constants.configuration.administrators?.includes(source) !== true) return undefined;
  const membership = membershipOf(s);
  return changed(membership, m, 0) === membership ? undefined : m;
};

// Not simulated: runs offer a setting only through the node itself, once its version is active.
/**
 * Admits a memory quota or a service command from the replica's own node, once protocol version `since` is active. Such
 * an `upgrade` names a version that is already active, so `isOwed` never reports it as outstanding. If it is lost, the
 * leader's node submits it again.
 */
const admitSetting = (s: ServiceReplica, source: EndPoint, m: Message<'upgrade'>, since: number): Admission =>
  source === versionSource && versionOf(membershipOf(s)) >= Math.max(since, m.version) ? { request: m } : ignored;

/** Decides how to handle `m`. It consults only the executed state, so a request may be ordered more than once. */
export const admit = (s: ServiceReplica, source: EndPoint, m: AdmittedMessage): Admission => {
  switch (m.tag) {
    case 'request':
      return admitRequest(s, source, m);
    case 'open':
      return admitOpen(s, source, m);
    case 'close':
      return admitClose(s, source, m);
    // Not simulated: Raft promotes a server without a join request; IronRSM needs one.
    case 'join':
      // Without the field, the sender has not executed the switch to that version.
      return (m.isBehind ?? versionOf(membershipOf(s)) >= explicitJoinVersion)
        ? ignored
        : { request: joinRequest(s, source, m) };
    case 'change':
      return { request: changeRequest(s, source, m) };
    case 'upgrade':
      if (m.verdict !== undefined)
        return m.verdict === 'rollBack' ? admitSetting(s, source, m, verdictVersion) : ignored;
      if (m.quotaBytes !== undefined) return admitSetting(s, source, m, quotaVersion);
      if (m.command !== undefined) return admitSetting(s, source, m, managedVersion);
      return source === versionSource && isOwed(s, m) ? { request: { tag: 'upgrade', version: m.version } } : ignored;
  }
};

// Not simulated: Raft asks this only about upgrades; only IronRSM runs the rest.
/** Whether `r` is still outstanding, so that the replica must see it executed. */
export const isOwed = (s: ServiceReplica, r: Request): boolean => {
  const { sessions, time, membership } = s.executor.machine;
  if (isOfMembers(r)) return r.configuration === membership.configuration;
  if (r.tag === 'upgrade') return r.version > versionOf(membership) || rollbackIn(r)?.opn === s.executor.opsComplete;
  if (r.tag === 'tick') return r.opn >= s.executor.opsComplete;
  if (r.tag !== 'execute') return !(r.tag === 'close' || sessions.tokens.has(r.token));
  const session = sessions.live.get(r.session);
  const settled = session === undefined || r.seqno < session.floor || r.until <= time;
  const { sessionWindow } = s.constants.configuration.parameters;
  return !settled && doneOf(sessions, r.session, r.seqno, sessionWindow) === undefined;
};

/** A request's key in the tables of held requests: a number for `execute`, and otherwise a string. */
export type RequestKey = number | string;

const limitsText = (limits: Limits): string => limitNames.map((name) => String(limits[name])).join(',');

/** The name under which a replica holds a request. */
export const keyOf = (r: Request, window: number): RequestKey => {
  if (r.tag === 'execute') return slotOf(r.session, r.seqno, window);
  // Not simulated: Raft promotes a server without a join request; IronRSM needs one.
  if (r.tag === 'replace') return `${r.configuration}/${r.member}/${r.life}`;
  if (r.tag === 'upgrade' && r.quotaBytes !== undefined) return `q${r.quotaBytes}`;
  if (r.tag === 'upgrade' && r.command !== undefined) return `${r.command} ${r.values}`;
  if (r.tag === 'upgrade' && r.verdict !== undefined) return `${r.verdict} ${r.position} ${r.values}`;
  if (r.tag === 'upgrade') return `v${r.version}`;
  if (r.tag === 'tick') return 'tick';
  if (r.tag === 'change')
    return `${r.configuration}/${r.add?.address ?? ''}/${r.remove ?? ''}/${r.limits === null ? '' : limitsText(r.limits)}`;
  return r.tag === 'open' ? `${r.client}#${r.token}` : `${r.session}`;
};
