/** `application: etcd`: etcd's data model as a deterministic state machine. */

import type { Budget as RequestBudget } from '../../key-value/budget.js';
import { packedChargesVersion } from '../../key-value/quota.js';
import type { AnyApplication, Application, Applied } from '../../replication/shared/application.js';
import { attempt, EtcdError, errors } from '../api/errors.js';
import {
  alarmActions,
  alarmRequest,
  alarmResponse,
  compactRequest,
  grantRequest,
  leaseRequest,
  leaseResponse,
} from '../api/messages.js';
import type { Chunks } from '../api/protobuf.js';
import { chunksOf } from '../api/slices.js';
import { operationIn } from '../api/validate.js';
import { withPackedCharges } from './charges.js';
import { announcement, type CommandKind, clockReading, commandKinds, commandReply } from './commands.js';
import { compact, isPurgeDue, isPurged, purge } from './compaction.js';
import { deletionsVersion, isDeleting, removeDeleted } from './deletions.js';
import { expire, firstExpired, grant, renew, revoke } from './leases.js';
import { execute } from './operations.js';
import { nextTickMs, recordTick, withOutages } from './outages.js';
import { bumpRevision, dateRequest, withDate } from './restore.js';
import { alarms, type Draft, draftOf, type EtcdState, initialState, storeVersion } from './state.js';
import { join, piece, sample } from './transfer.js';
import { Budget, completed } from './work.js';

/** A command runs within one step of every replica, so its reads must not take as long as an election timeout. */
const readKeysMax = 50_000;
const replyBytesMax = 8 * 2 ** 20;

const run = (
  draft: Draft,
  kind: CommandKind | undefined,
  request: Uint8Array,
  timeMs: number,
  budget: Budget,
): Chunks => {
  switch (kind) {
    case 'put':
    case 'deleteRange':
    case 'txn':
      return chunksOf(completed(execute(draft, operationIn(kind, request), budget)));
    case 'compact':
      compact(draft, compactRequest.decode(request).revision, timeMs);
      return [];
    case 'grant': {
      const { id, ttl } = grantRequest.decode(request);
      return [leaseResponse.encode({ id, ttl: grant(draft, id, ttl, timeMs) })];
    }
    case 'renew': {
      const { id } = leaseRequest.decode(request);
      return [leaseResponse.encode({ id, ttl: renew(draft, id, timeMs) })];
    }
    case 'revoke':
      revoke(draft, leaseRequest.decode(request).id, budget);
      return [];
    case 'alarm': {
      const { action, ...alarm } = alarmRequest.decode(request);
      const wasRaised = draft.alarm !== alarms.none;
      draft.alarm = action === alarmActions.activate ? alarms.operator : alarms.none;
      return wasRaised || draft.alarm !== alarms.none ? [alarmResponse.encode({ alarms: [alarm] })] : [];
    }
    case 'announce': {
      const { address, url } = announcement.decode(request);
      if (!/^[!-~]{1,300}$/.test(address) || url.length > 300) throw errors.malformed;
      draft.gateways = draft.gateways.set(address, url);
      return [];
    }
    default:
      throw errors.malformed;
  }
};

const answer = (state: EtcdState, result: Chunks | EtcdError, timeless = false): Applied<EtcdState> => {
  const { sequence, revision } = state;
  const reply =
    result instanceof EtcdError
      ? { sequence, revision, code: result.code, details: result.details }
      : { sequence, revision, body: result.length > 1 ? Buffer.concat(result) : result[0] };
  return { state, reply: commandReply.encode(reply), timeless };
};

const apply = (state: EtcdState, command: Uint8Array, timeMs: number, request?: RequestBudget): Applied<EtcdState> => {
  const kind = commandKinds[command[0] ?? -1];
  if (state.awaitsDate) {
    if (kind !== 'date') return answer(state, errors.awaitsDate);
    const date = attempt(() => dateRequest.decode(command.subarray(1)));
    return date instanceof EtcdError ? answer(state, date) : answer(withDate(state, date.dateMs, timeMs), []);
  }
  if (kind === 'barrier') return answer(state, [], true);
  if (kind === 'clock') return answer(state, [clockReading.encode({ timeMs })]);
  const draft = draftOf(state);
  const budget = new Budget(readKeysMax, replyBytesMax, request);
  const result = attempt(() => run(draft, kind, command.subarray(1), timeMs, budget));
  if (!(result instanceof EtcdError)) return answer(draft, result);
  const raisesAlarm = result === errors.noSpace && state.alarm === alarms.none;
  return answer(raisesAlarm ? { ...draftOf(state), alarm: alarms.refusedWrite } : state, result);
};

const hasBacklog = (state: EtcdState, timeMs: number): boolean =>
  isDeleting(state) || firstExpired(state, timeMs) !== undefined || isPurgeDue(state, timeMs);

const upgraded = (before: EtcdState, protocolVersion: number): EtcdState => {
  let state = withOutages(before, protocolVersion);
  if (protocolVersion >= packedChargesVersion && !state.hasPackedCharges)
    state = { ...withPackedCharges(state), sequence: before.sequence + 1 };
  if (protocolVersion < deletionsVersion || state.deletions !== undefined) return state;
  return { ...state, sequence: before.sequence + 1, deletions: { pending: [] } };
};

/** The application. Its stored name is not `etcd`, which a user's own module may already have. */
export const etcd = {
  name: 'etcd-v3',
  isBuiltIn: true,
  version: storeVersion,
  initial: initialState,
  takesTime: true,
  apply,
  piece,
  join,
  upgraded,
  bumpRevision,
  comparedPart: sample,
  sizeOf: ({ live }: EtcdState) => ({ value: live.size, unit: 'keys' }),
  healthFigures: ({ revision, compacted, leases }: EtcdState) => ({
    etcd_revision: [revision, 'Current revision of the etcd store'],
    etcd_compacted_revision: [Math.max(0, compacted), 'Revision of the last compaction'],
    etcd_leases: [leases.size, 'Leases that have not ended'],
  }),
  expiry: {
    isPending: (state: EtcdState): boolean =>
      state.leases.size > 0 || isDeleting(state) || !isPurged(state, state.compacted),
    hasBacklog,
    nextTickMs: (state: EtcdState): number => (isDeleting(state) ? 0 : nextTickMs(state)),
    sweep: (state: EtcdState, timeMs: number, pausedMs = 0): EtcdState => {
      if (nextTickMs(state) === Infinity && !hasBacklog(state, timeMs)) return state;
      const draft = draftOf(state);
      recordTick(draft, timeMs, pausedMs);
      removeDeleted(draft);
      expire(draft, timeMs);
      purge(draft, timeMs);
      return draft;
    },
  },
  quota: {
    isShared: true,
    isRefusing: ({ alarm }: EtcdState): boolean => alarm === alarms.refusedWrite,
    of: ({ limitBytes, usedBytes }: EtcdState) => (limitBytes < 0 ? undefined : { limitBytes, usedBytes }),
    set: (state: EtcdState, limitBytes: number): EtcdState => {
      const isRelieved = limitBytes > state.limitBytes && state.alarm === alarms.refusedWrite;
      return { ...draftOf(state), limitBytes, alarm: isRelieved ? alarms.none : state.alarm };
    },
  },
} satisfies Application<EtcdState> & AnyApplication;
