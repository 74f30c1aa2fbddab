/** The key-value application behind a gateway of the Redis protocol. */

import type { Known } from '../../client/failure.js';
import type { GatewaySessions } from '../../client/gateway-sessions.js';
import { type SharingSession, shareRequests } from '../../client/shared-requests.js';
import { isOverBudget } from '../../key-value/budget.js';
import { isOutOfMemory } from '../../key-value/quota.js';
import { versionWeight } from '../../key-value/versions.js';
import { eventLoop } from '../../network/event-loop.js';
import { clientSocketFor } from '../../operations/config/cluster-file.js';
import type { RespStoreParts } from '../../operations/real-node/serve.js';
import { unknownOutcome } from '../../platform/unknown-outcome.js';
import { BytesMap } from '../../protocol/maps/bytes-map.js';
import { positions } from '../../protocol/maps/persistent-map.js';
import { asOutcomeOf, asPart, narrowed, rangedGetOf } from '../../redis/partial-reads.js';
import {
  beyondBudget,
  type RespStore,
  type StoreFailure,
  type StoreSession,
  type StoreSettlement,
  splitConditions,
  storeIsFull,
} from '../../redis/store.js';
import { E } from '../../spec/prelude.js';
import type { ServiceRoles } from '../host/service-host.js';
import type { ServiceTypes } from '../refinement/types.js';
import {
  allValuesBytesMax,
  editBytesMax,
  isReading,
  type KvOperation,
  type KvOperationReply,
  type KvState,
  keyBytesMax,
  keysMax,
  operationCodec,
  operationReplyCodec,
  selectionVersion,
  stateKey,
  valueBytesMax,
} from '../shared/applications/kv.js';
import { touchedChargesVersion } from '../shared/budgets.js';
import { applicationTime } from '../shared/requests.js';
import { openRsmGateway } from './gateway.js';
import { type LocalReplica, localKeysOf } from './local-keys.js';
import { type Outcome, refusedAsTooLarge } from './outcome.js';
import { type Asked, askedOf } from './pending.js';
import { batchFor, logFence } from './resp-batches.js';

const failed = (message: string, known: Known = 'unknown'): StoreFailure => ({
  tag: 'failed',
  error: { message, known },
});

/**
 * `REPLY_GONE` proves that the request executed, but not that the Redis command took effect. The request may have been
 * only the command's read or a failed commit, or the quota may have refused it.
 */
const replyGone = failed(`REPLY_GONE: the reply is no longer stored; ${unknownOutcome('the command took effect')}`);

const sentences = {
  MALFORMED: 'the replicas could not decode the command',
  REPLY_TOO_LARGE: `the reply would be larger than the store allows (${allValuesBytesMax / 2 ** 20} MiB of values); nothing was executed`,
} as const;

const strange = (reply: KvOperationReply): StoreFailure =>
  failed(reply.tag === 'refused' ? sentences[reply.error] : 'the replicas sent an unexpected reply');

/** The reply if it has the expected `tag`, and otherwise a failure. */
const replyOf = <T extends KvOperationReply['tag']>(
  reply: E.Either<StoreFailure, KvOperationReply>,
  tag: T,
): Extract<KvOperationReply, { tag: T }> | StoreFailure => {
  if (E.isLeft(reply)) return reply.left;
  return reply.right.tag === tag ? (reply.right as Extract<KvOperationReply, { tag: T }>) : strange(reply.right);
};

const settlementOf = (reply: E.Either<StoreFailure, KvOperationReply>): StoreSettlement => {
  if (E.isLeft(reply)) return reply.left;
  const { right } = reply;
  const isOfAll = right.tag === 'all' || right.tag === 'keys' || right.tag === 'versions' || right.tag === 'refused';
  return isOfAll ? strange(right) : { tag: 'outcome', outcome: right };
};

/** A session whose commands are operations of the log. */
const rsmSession = (
  session: SharingSession<Asked, Outcome>,
  requestBytesMax: number,
  sizeOf: RespStore['sizeOf'],
  versionsOf: (keys: readonly Uint8Array[]) => KvOperation,
  activeVersion: () => number,
): StoreSession & Required<Pick<StoreSession, 'versions'>> => {
  const canSelect = (): boolean => activeVersion() >= selectionVersion;
  const ask = (command: KvOperation, settled: (reply: E.Either<StoreFailure, KvOperationReply>) => void): void => {
    const operation = operationCodec.encode(command);
    const refused = refusedAsTooLarge(operation, requestBytesMax);
    if (refused !== undefined) {
      eventLoop.nextTick(() => settled(E.left({ tag: 'failed', error: refused })));
      return;
    }
    const onEnd = (ended: Outcome): void => {
      if (ended.tag === 'failed') settled(E.left(ended.error.tag === 'ReplyGone' ? replyGone : ended));
      else {
        const reply = operationReplyCodec.decode(ended.value);
        if (E.isLeft(reply)) settled(E.left(failed('the reply cannot be decoded')));
        else if (isOverBudget(command, reply.right)) settled(E.left(beyondBudget));
        else settled(isOutOfMemory(command, reply.right) ? E.left(storeIsFull) : reply);
      }
    };
    const asked = askedOf(operation, isReading(command), editBytesMax(command));
    session.request(asked, onEnd, batchFor(command, operation.length, sizeOf));
  };
  const answerTo = <T extends KvOperationReply['tag']>(command: KvOperation, tag: T) =>
    new Promise<Extract<KvOperationReply, { tag: T }> | StoreFailure>((resolve) =>
      ask(command, (reply) => resolve(replyOf(reply, tag))),
    );
  const keysFrom = (from: number, count: number, prefix?: Uint8Array) => {
    const selects = prefix !== undefined && prefix.length <= keyBytesMax && canSelect();
    return answerTo({ tag: 'keys', from, count, ...(selects && { prefix }) }, 'keys');
  };
  return {
    request: (command, settled) => {
      const ranged = rangedGetOf(command, sizeOf, Infinity);
      if (ranged === undefined || !canSelect()) return ask(command, (reply) => settled(settlementOf(reply)));
      ask(ranged, (reply) => {
        const told = replyOf(reply, 'value');
        settled(told.tag === 'failed' ? told : { tag: 'outcome', outcome: asPart(told) });
      });
    },
    all: (asked, conditions, settled) => {
      const narrows = activeVersion() >= touchedChargesVersion;
      const commands = narrows ? asked.map(narrowed) : asked;
      const { versions, expected } = splitConditions(conditions);
      const operation: KvOperation =
        versions.length === 0 ? { tag: 'all', expected, commands } : { tag: 'allIf', versions, expected, commands };
      ask(operation, (reply) => {
        const told = replyOf(reply, 'all');
        if (told.tag === 'failed') return settled(told);
        const parts = narrows ? told.replies?.map((outcome, i) => asOutcomeOf(asked[i], outcome)) : undefined;
        settled({ tag: 'outcomes', outcomes: parts ?? told.replies });
      });
    },
    // Send the command even if the local replica is still at protocol version 1, because it may lag. A refusal means
    // that the cluster does not support key versions yet.
    versions: (keys, settled) =>
      ask(versionsOf(keys), (reply) => {
        if (E.isRight(reply) && reply.right.tag === 'refused') settled({ tag: 'versions', versions: null });
        else settled(replyOf(reply, 'versions'));
      }),
    keys: async (cursor, count, prefix) => {
      // Any number is a valid cursor, as in Redis.
      const found = await keysFrom(Number(BigInt(cursor) % BigInt(positions)), count, prefix);
      return found.tag === 'failed' ? found.error.message : { keys: found.keys, next: String(found.next ?? 0) };
    },
    randomKey: async () => {
      // Scans from a random position to the end, and then once more from the start.
      let from = Math.floor(eventLoop.random() * positions);
      // Each scan may go through the log. Raise `count` quickly, so that skipping many expired keys takes few scans.
      for (let ends = 0, count = 1; ends < 2; count = Math.min(32 * count, keysMax)) {
        const found = await keysFrom(from, count);
        if (found.tag === 'failed') return found.error.message;
        const key = found.keys[Math.floor(eventLoop.random() * found.keys.length)];
        if (key !== undefined) return key;
        if (found.next === null) ends++;
        from = found.next ?? 0;
      }
      return null;
    },
    clear: async () => {
      const told = await answerTo({ tag: 'clear' }, 'done');
      return told.tag === 'failed' ? told.error.message : undefined;
    },
    countKeys: async () => {
      const told = await answerTo({ tag: 'size' }, 'number');
      return told.tag === 'failed' ? undefined : told.number;
    },
    close: () => session.close(),
  };
};

/** The store on a gateway's sessions. The last three parameters describe the local replica. */
export const rsmStoreOn = (
  gateway: Pick<GatewaySessions<unknown, Asked, Outcome>, 'session' | 'close'>,
  requestBytesMax: number,
  sizeOf: RespStore['sizeOf'],
  activeVersion: () => number,
  replica?: LocalReplica,
): RespStore => {
  const versionsOf = (keys: readonly Uint8Array[]): KvOperation =>
    keys.some((key) => versionWeight(key) > 1) ? { tag: 'versions', keys, weighted: true } : { tag: 'versions', keys };
  const connect = shareRequests(() => gateway.session(), logFence());
  return {
    keyBytesMax,
    valueBytesMax: Math.min(valueBytesMax, requestBytesMax),
    session: () => {
      const session = rsmSession(connect(), requestBytesMax, sizeOf, versionsOf, activeVersion);
      return replica === undefined ? session : { ...session, listKeys: localKeysOf(session, replica) };
    },
    sizeOf,
    close: () => gateway.close(),
  };
};

const replicaOf = ({
  host,
  guard,
  state,
  steps,
  timeoutMs,
}: RespStoreParts<ServiceTypes & { readonly host: ServiceRoles }>): LocalReplica | undefined =>
  steps && {
    executed: guard(() => {
      const machine = state?.()?.executor.machine;
      const timeMs = machine === undefined ? host.executor.applicationTime : applicationTime(machine);
      return { app: (machine ?? host.executor).app as KvState, timeMs };
    }, undefined),
    afterCommit: (callback) => (steps().afterCommit ?? steps().afterSync)(callback),
    timeoutMs,
  };

/** Opens the Redis gateway's store. Each store command is one operation, however many keys it has. */
export const rsmRespStore = async <H extends ServiceRoles>(
  parts: RespStoreParts<ServiceTypes & { readonly host: H }>,
  loading: (host: H) => string | undefined,
): Promise<E.Either<string, RespStore>> => {
  const { config, constants, host, hostActs, guard, me, openDoor, timeoutMs } = parts;
  // Include the nodes that joined later, because the founding members may all have been removed.
  const cluster = { ...clientSocketFor(config), replicas: [...constants.replicas, ...(constants.joined ?? [])] };
  const opened = await openRsmGateway({ cluster, configuration: constants, me, openDoor, timeoutMs });
  if (E.isLeft(opened)) return opened;
  const { requestBytesMax } = constants.parameters;
  // Startup has checked that the application is kv. The size comes from this replica's executed state.
  const sizeOf = guard(
    (key: Uint8Array) => BytesMap.sizeAt((host.executor.app as KvState).values, stateKey(key))?.length ?? 0,
    undefined,
  );
  // Once the protocol has taken over from the host, the host's state is stale, so skip the LOADING check. That is safe,
  // because the engine still orders every command.
  const whyLoading = guard(() => (hostActs() ? loading(host) : undefined), undefined);
  const store = rsmStoreOn(opened.right, requestBytesMax, sizeOf, () => parts.activeVersion?.() ?? 1, replicaOf(parts));
  const localCounts = guard(() => {
    const { values, ends } = (parts.state?.()?.executor.machine ?? host.executor).app as KvState;
    return { keys: values.size, keysWithTtl: ends.size };
  }, undefined);
  return E.right({ ...store, loading: whyLoading, localCounts });
};
