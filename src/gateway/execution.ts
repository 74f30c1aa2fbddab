/** Has the store execute what a command of the Redis protocol asks for, and makes the reply of what it tells. */
import type { Command, Expected, Outcome } from '../key-value/commands.js';
import { array, errorReply, nil, type Reply } from './resp-reply.js';
import { replyBytes } from './slots.js';
import type { RespStore, StoreSession, StoreSettlement, StoreSettlements } from './store.js';

/** What a command of the protocol asks of the store, and what it answers to that. */
export interface Plan {
  readonly commands: readonly Command[];
  /** The reply to what they told, an outcome for each. */
  readonly reply: (outcomes: readonly Outcome[]) => Reply;
  /** The commands need not happen at one moment: a store whose keys live apart executes them one by one. */
  readonly loose?: boolean;
  /** What must be so, or nothing is executed and the reply is `otherwise`. Such a plan stands for itself. */
  readonly expected?: readonly Expected[];
  readonly otherwise?: Reply;
}

/** What plans are executed with. */
export interface ExecutionIo {
  readonly session: StoreSession;
  readonly store: RespStore;
  /** Where to tell of bytes that are gathered before a reply is whole. */
  readonly gathered: (bytes: number) => void;
  /** Bytes of the largest reply. */
  readonly replyBytesMax: number;
}

type Limits = Pick<RespStore, 'keyBytesMax' | 'valueBytesMax'>;

/** Why a key above the store's limit is refused. */
export const keyTooLong = ({ keyBytesMax }: Limits): string =>
  `KEY_TOO_LONG: the key is longer than the limit of ${keyBytesMax} bytes`;

/** Why a value above the store's limit is refused. */
export const valueTooLarge = ({ valueBytesMax }: Limits): string =>
  `VALUE_TOO_LARGE: the value is longer than the limit of ${valueBytesMax} bytes`;

/** Commands at one moment, and keys with what is expected of them, that any store takes. */
const atOnceMax = 65_536;

const tooManyReply = errorReply(`ERR more than ${atOnceMax} commands at one moment`);

/** Why the store would not take commands, or what they expect, if so; it is then not asked for any of the same plan. */
export const refusalOf = (commands: readonly (Command | Expected)[], limits: Limits): Reply | undefined => {
  if (commands.length > atOnceMax) return tooManyReply;
  for (const command of commands) {
    if (command.key.length > limits.keyBytesMax) return errorReply(`ERR ${keyTooLong(limits)}`);
    const length = 'value' in command ? (command.value?.length ?? 0) : 0;
    if (length > limits.valueBytesMax) return errorReply(`ERR ${valueTooLarge(limits)}`);
  }
  return undefined;
};

/** The reply where values are more than a reply may be. */
export const tooLargeReply = errorReply('ERR the reply would be larger than this gateway allows');

/** One by one: the first failure is the whole reply. */
const executeApart = (plan: Plan, { session, gathered, replyBytesMax }: ExecutionIo, done: (reply: Reply) => void) => {
  const outcomes = new Array<Outcome>(plan.commands.length);
  let missing = plan.commands.length;
  let failed: Reply | undefined;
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
        if (settlement.tag === 'failed') failed = errorReply(`ERR ${settlement.error.message}`);
        else keep(settlement.outcome, i);
        // What will not be told is not kept.
        if (failed !== undefined) outcomes.length = 0;
      }
      missing--;
      if (missing === 0) done(failed ?? plan.reply(outcomes));
    });
  }
};

/** Whether the values that a plan asks for are more than a reply may have, as far as is known here. */
const asksTooMuch = (commands: readonly Command[], { store, replyBytesMax }: ExecutionIo): boolean => {
  const bytes = commands.reduce((sum, { tag, key }) => sum + (tag === 'get' ? (store.sizeOf(key) ?? 0) : 0), 0);
  return commands.length > 1 && bytes > replyBytesMax;
};

/** Whether a plan is one command, and expects nothing. */
export const isOfOne = ({ commands, expected }: Plan): boolean => commands.length === 1 && expected === undefined;

/** The reply of a plan that `isOfOne`. */
export const replyOfOne = ({ reply }: Plan, ended: StoreSettlement): Reply =>
  ended.tag === 'failed' ? errorReply(`ERR ${ended.error.message}`) : reply([ended.outcome]);

/** Executes one command's plan; calls `done` once, now or later. All requests are made during the call. */
export const execute = (plan: Plan, io: ExecutionIo, done: (reply: Reply) => void): void => {
  const { commands, expected } = plan;
  const refused = refusalOf([...commands, ...(expected ?? [])], io.store);
  if (refused !== undefined) done(refused);
  else if (asksTooMuch(commands, io)) done(tooLargeReply);
  else if (commands.length === 0) done(plan.reply([]));
  else if (expected === undefined && (commands.length === 1 || (plan.loose === true && io.store.apart === true)))
    executeApart(plan, io, done);
  else {
    io.session.all(commands, expected ?? [], (ended) => {
      if (ended.tag === 'failed') done(errorReply(`ERR ${ended.error.message}`));
      else done(ended.outcomes === null ? (plan.otherwise ?? nil) : plan.reply(ended.outcomes));
    });
  }
};

const droppedReply = errorReply(
  'ERR REPLY_TOO_LARGE: the command was executed, but there is no room for its reply in that of EXEC',
);

/** The replies to plans that are executed at one moment, where what is expected is so; else null. */
export const executeTogether = (
  plans: readonly Plan[],
  expected: readonly Expected[],
  { session, store, replyBytesMax }: ExecutionIo,
  done: (reply: Reply) => void,
): void => {
  const replied = (ended: StoreSettlements): Reply => {
    if (ended.tag === 'failed') return errorReply(`ERR ${ended.error.message}`);
    const { outcomes } = ended;
    if (outcomes === null) return { tag: 'array', items: null };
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
  const commands = plans.flatMap((plan) => plan.commands);
  const refused = plans.length > atOnceMax ? tooManyReply : refusalOf([...commands, ...expected], store);
  if (refused !== undefined) done(refused);
  else if (commands.length === 0 && expected.length === 0) done(replied({ tag: 'outcomes', outcomes: [] }));
  else session.all(commands, expected, (ended) => done(replied(ended)));
};
