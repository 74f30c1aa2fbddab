/** Executes plans on the store, and turns their outcomes into Redis replies. */
import { type Command, type Expected, isRead, type Outcome } from '../key-value/commands.js';
import type { Plan } from './plans.js';
import { array, errorReply, nil, type Reply } from './resp-reply.js';
import { ShardedSession } from './sharded/session.js';
import { replyBytes } from './slots.js';
import {
  type Condition,
  isOutage,
  metLimit,
  partlyFailed,
  type RespStore,
  type StoreFailure,
  type StoreSession,
  type StoreSettlement,
  type StoreSettlements,
  storeIsFull,
} from './store.js';

/** The store, session and limits for executing plans. */
export interface ExecutionIo {
  readonly session: StoreSession;
  readonly store: RespStore;
  /** Whether a sharded store executes a `loose` plan key by key if it cannot do so atomically. */
  readonly splits?: boolean | undefined;
  /** Calls `request`, whose requests may execute in any order, and wait for room in the connection. */
  readonly inAnyOrder: <A>(request: () => A) => A;
  /** Reports the bytes that are buffered for an incomplete reply. */
  readonly gathered: (bytes: number) => void;
  /** Bytes of the largest reply. */
  readonly replyBytesMax: number;
}

type Limits = Pick<RespStore, 'keyBytesMax' | 'valueBytesMax'>;

/** The error for a key above the store's limit. */
export const keyTooLong = ({ keyBytesMax }: Limits): Reply =>
  errorReply(`ERR KEY_TOO_LONG: the key is longer than the limit of ${keyBytesMax} bytes`);

/** The error for a value above the store's limit. */
export const valueTooLarge = ({ valueBytesMax }: Limits): Reply =>
  errorReply(`ERR VALUE_TOO_LARGE: the value is longer than the limit of ${valueBytesMax} bytes`);

/** The advice for keys that cannot be used atomically. */
export const splitAdvice =
  'With --resp-split, the gateway executes such an MGET, MSET, DEL or EXISTS key by key, which is not atomic';

/** The error for a request that the store refused or did not answer. */
export const storeError = ({ error, isNotAtomic }: StoreFailure): Reply => {
  if (isNotAtomic === true) return errorReply(`ERR ${error.message}. ${splitAdvice}`);
  return errorReply(error === storeIsFull.error || isOutage(error.message) ? error.message : `ERR ${error.message}`);
};

/** The most commands and conditions in one request to a store. */
const atOnceMax = 65_536;

const tooManyReply = errorReply(
  `ERR the request has more than ${atOnceMax} operations; nothing was executed. Split it into smaller ones`,
);

/** The error if commands or conditions exceed the store's limits. No part of their plan is sent then. */
export const refusalOf = (commands: readonly (Command | Expected)[], limits: Limits): Reply | undefined => {
  if (commands.length > atOnceMax) return tooManyReply;
  for (const command of commands) {
    if (command.key.length > limits.keyBytesMax) return keyTooLong(limits);
    const length = 'value' in command ? (command.value?.length ?? 0) : 0;
    if (length > limits.valueBytesMax) return valueTooLarge(limits);
  }
  return undefined;
};

/** The error for values that exceed the limit on a reply. */
export const tooLargeReply = errorReply(
  'ERR the reply would be larger than this gateway allows; ask for fewer keys at a time',
);

/** Clients recognize a full store by Redis's exact error. */
const errorOfPart = ({ commands }: Plan, failure: StoreFailure): Reply =>
  commands.length === 1 || commands.every(isRead) || failure.error === storeIsFull.error
    ? storeError(failure)
    : errorReply(`ERR ${partlyFailed(failure.error)}`);

/** The failure for a plan if the owner of any key is known to be down. */
export const outageOf = ({ commands }: Plan, session: StoreSession): StoreFailure | undefined =>
  session instanceof ShardedSession ? session.outageOf(commands) : undefined;

/** Sends the commands as separate requests. The first failure becomes the whole reply. */
const executeApart = (plan: Plan, { session, gathered, replyBytesMax }: ExecutionIo, done: (reply: Reply) => void) => {
  const outage = outageOf(plan, session);
  if (outage !== undefined) return done(storeError(outage));
  const outcomes = new Array<Outcome>(plan.commands.length);
  let missing = plan.commands.length;
  let failed: Reply | undefined;
  let outages = 0;
  let room = replyBytesMax;
  const keep = (outcome: Outcome, i: number): void => {
    const bytes = outcome.tag === 'value' ? (outcome.value?.length ?? 0) : 0;
    room -= bytes;
    if (room < 0) failed = tooLargeReply;
    outcomes[i] = outcome;
    if (failed === undefined && bytes > 0) gathered(bytes);
  };
  for (const [i, command] of plan.commands.entries()) {
    session.request(command, (settlement) => {
      if (failed === undefined) {
        if (settlement.tag === 'failed') failed = errorOfPart(plan, settlement);
        else keep(settlement.outcome, i);
        // Free the values, since the reply is now an error.
        if (failed !== undefined) outcomes.length = 0;
      }
      if (settlement.tag === 'failed' && isOutage(settlement.error.message) && ++outages === plan.commands.length)
        failed = storeError(settlement);
      missing--;
      if (missing === 0) done(failed ?? plan.reply(outcomes));
    });
  }
};

/** Whether the values of a multi-command plan exceed the reply limit, judging by their locally known sizes. */
export const asksTooMuch = (commands: readonly Command[], { store, replyBytesMax }: ExecutionIo): boolean => {
  const bytes = commands.reduce((sum, { tag, key }) => sum + (tag === 'get' ? (store.sizeOf(key) ?? 0) : 0), 0);
  return commands.length > 1 && bytes > replyBytesMax;
};

/** Whether a plan is a single unconditional command. */
export const isOfOne = ({ commands, expected }: Plan): boolean => commands.length === 1 && expected === undefined;

/** The reply of a plan that `isOfOne`. */
export const replyOfOne = ({ reply }: Plan, ended: StoreSettlement): Reply =>
  ended.tag === 'failed' ? storeError(ended) : reply([ended.outcome]);

/** Whether `execute` may make further requests for a plan later. The connection's later commands must wait then. */
export const maySplit = (plan: Plan, { store, splits }: ExecutionIo): boolean =>
  plan.loose === true && plan.commands.length > 1 && store.apart === true && splits === true;

/** The gateway's map of the owners may be stale, so only the store's refusal shows that a plan must be split. */
const executeOrSplit = (plan: Plan, io: ExecutionIo, done: (reply: Reply) => void): void => {
  const settled = (ended: StoreSettlements): void => {
    if (ended.tag !== 'failed') done(plan.reply(ended.outcomes ?? []));
    else if (metLimit(ended)) io.inAnyOrder(() => executeApart(plan, io, done));
    else done(storeError(ended));
  };
  const outage = outageOf(plan, io.session);
  if (outage === undefined) io.session.all(plan.commands, [], settled, { isCounted: true, maySplit: true });
  else done(storeError(outage));
};

/** Executes one command's plan; calls `done` once, now or later. Unless `maySplit`, it makes all requests at once. */
export const execute = (plan: Plan, io: ExecutionIo, done: (reply: Reply) => void): void => {
  const { commands, expected } = plan;
  const refused = refusalOf([...commands, ...(expected ?? [])], io.store);
  if (refused !== undefined) done(refused);
  else if (asksTooMuch(commands, io)) done(tooLargeReply);
  else if (commands.length === 0) done(plan.reply([]));
  else if (isOfOne(plan)) executeApart(plan, io, done);
  else if (maySplit(plan, io)) executeOrSplit(plan, io, done);
  else {
    const settled = (ended: StoreSettlements): void => {
      if (ended.tag === 'failed') done(storeError(ended));
      else done(ended.outcomes === null ? (plan.otherwise ?? nil) : plan.reply(ended.outcomes));
    };
    io.session.all(commands, expected ?? [], settled, { isCounted: plan.loose === true });
  }
};

/** Stands in for a reply that does not fit into the reply of EXEC. */
export const droppedReply = errorReply(
  'ERR REPLY_TOO_LARGE: the command was executed, but its reply does not fit into the reply of EXEC',
);

/** The reply of EXEC if a watched key has changed. */
export const aborted: Reply = { tag: 'array', items: null };

/** One reply per plan, from the outcomes of all their commands. */
export const repliesOf = (plans: readonly Plan[], outcomes: readonly Outcome[], replyBytesMax: number): Reply => {
  let at = 0;
  let room = replyBytesMax;
  return array(
    plans.map(({ commands, reply }) => {
      at += commands.length;
      const one = reply(outcomes.slice(at - commands.length, at));
      const bytes = replyBytes(one);
      if (bytes > room) return droppedReply;
      room -= bytes;
      return one;
    }),
  );
};

/** Executes unconditional plans atomically if no watched key has changed, and calls `done` with the reply of EXEC. */
export const executeTogether = (
  plans: readonly Plan[],
  watched: readonly Condition[],
  { session, store, replyBytesMax }: Pick<ExecutionIo, 'session' | 'store' | 'replyBytesMax'>,
  done: (reply: Reply) => void,
): void => {
  const commands = plans.flatMap((plan) => plan.commands);
  const refused = plans.length > atOnceMax ? tooManyReply : refusalOf([...commands, ...watched], store);
  if (refused !== undefined) done(refused);
  else if (commands.length === 0 && watched.length === 0) done(repliesOf(plans, [], replyBytesMax));
  else {
    session.all(commands, watched, (ended) => {
      if (ended.tag === 'failed') done(storeError(ended));
      else done(ended.outcomes === null ? aborted : repliesOf(plans, ended.outcomes, replyBytesMax));
    });
  }
};
