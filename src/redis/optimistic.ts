/**
 * Executes plans that depend on the contents of keys: reads the keys, decides the writes, and commits them on the
 * condition that the keys are unchanged. After a conflict it starts again.
 */
import { type Command, textOfKey } from '../key-value/commands.js';
import { eventLoop } from '../network/event-loop.js';
import type { StoreAt } from './backing.js';
import { Draft, dependenciesOf } from './draft.js';
import { aborted, refusalOf, repliesOf, storeError } from './execution.js';
import { observeKeys, observeValues } from './observe.js';
import type { DependentPlan, Plan, Planned } from './plans.js';
import { array, errorReply, type Reply } from './resp-reply.js';
import {
  beyondBudget,
  type Condition,
  metLimit,
  type StoreFailure,
  type StoreSettlement,
  type StoreSettlements,
} from './store.js';

const attemptsMax = 1000;

/** Turns only order one gateway's connections, and a gateway that is closer to the data can win every race. */
const attemptsBeforeFallback = 4;

/** For the same reason, this share of turns ends with a pause of several attempts, in which another gateway can win. */
const courtesy = { share: 1 / 32, attempts: 4, msMax: 200 };

const letOthersWin = (attemptMs: number): Promise<void> =>
  new Promise((resolve) =>
    eventLoop.setTimeout(resolve, Math.min(courtesy.attempts * Math.max(1, attemptMs), courtesy.msMax)),
  );

const contended = errorReply(
  `ERR CONFLICT: other clients changed the keys during each of ${attemptsMax} attempts; nothing was executed`,
);

const writesTooLarge = (bytesMax: number): Reply =>
  errorReply(
    `ERR the transaction would copy more data than the gateway allows (${bytesMax} bytes); nothing was executed. Split it into smaller ones`,
  );

/** Plans that are executed atomically. */
interface Work {
  /** Called for each attempt, so that dates are converted to TTLs just before they are used. */
  readonly plan: () => readonly Planned[];
  readonly watched: readonly Condition[];
  /** The work is one command outside a transaction. */
  readonly single?: DependentPlan;
  readonly bytesMax: number;
}

/** An array with one reply per plan, `aborted` if a watched key has changed, or an error. */
type Attempt = Reply | StoreFailure | 'conflict';

const commit = (
  at: StoreAt,
  commands: readonly Command[],
  conditions: readonly Condition[],
): Promise<StoreSettlements> => new Promise((resolve) => at.session.all(commands, conditions, resolve));

/** An error if the plans would write too much: a few short commands can make many copies of a growing value. */
const resolveAll = (planned: readonly Planned[], draft: Draft, at: StoreAt, bytesMax: number): Plan[] | Reply => {
  const plans: Plan[] = [];
  let bytes = 0;
  for (const one of planned) {
    const plan = draft.resolve(one);
    if (draft.budget.isExceeded) return storeError(beyondBudget);
    plans.push(plan);
    if (!('reads' in one)) continue;
    for (const command of plan.commands) bytes += 'value' in command ? command.value.length : 0;
    if (bytes > bytesMax) return writesTooLarge(bytesMax);
  }
  at.reads.add(bytes);
  return plans;
};

const attempt = async (work: Work, keys: readonly Uint8Array[], at: StoreAt, hasTurn: boolean): Promise<Attempt> => {
  const { watched, single, bytesMax } = work;
  const observed = await (single?.valuesOnly === true ? observeValues : observeKeys)(at, keys);
  if (observed.tag === 'failed') return observed;
  // A queue has formed meanwhile. Committing now would make the connection that has the turn start again.
  if (!hasTurn && at.queue.isBusy(keys)) return 'conflict';
  const { observations } = observed;
  const plans = resolveAll(work.plan(), new Draft(observations, at.store.valueBytesMax), at, bytesMax);
  if (!Array.isArray(plans)) return plans;
  const commands = plans.flatMap((plan) => plan.commands);
  // A reply that follows from one read needs no confirmation.
  if (single !== undefined && keys.length === 1 && commands.length === 0) return repliesOf(plans, [], bytesMax);
  const conditions = [...watched, ...observations.map(({ condition }) => condition)];
  const refused = refusalOf([...commands, ...conditions], at.store);
  if (refused !== undefined) return refused;
  const committed = await commit(at, commands, conditions);
  if (committed.tag === 'failed') return committed;
  if (committed.outcomes !== null) return repliesOf(plans, committed.outcomes, bytesMax);
  if (watched.length === 0) return 'conflict';
  // The store does not say which condition failed. Only a change to a watched key aborts the transaction.
  const checked = await commit(at, [], watched);
  if (checked.tag === 'failed') return checked;
  return checked.outcomes === null ? aborted : 'conflict';
};

/** A fallback that fails has changed nothing, and its error need not be Redis's, so the attempts go on. */
const fallBack = async ({ command, reply }: NonNullable<DependentPlan['fallback']>, at: StoreAt): Promise<Attempt> => {
  const ended = await new Promise<StoreSettlement>((resolve) => at.session.request(command, resolve));
  if (ended.tag === 'failed') return ended;
  return ended.outcome.tag === 'failed' ? 'conflict' : array([reply(ended.outcome)]);
};

const run = async (work: Work, at: StoreAt): Promise<Reply> => {
  const dependencies = work.plan().flatMap(dependenciesOf);
  const keys = [...new Map(dependencies.map((key) => [textOfKey(key), key])).values()];
  const refused = refusalOf(
    keys.map((key) => ({ key, value: null })),
    at.store,
  );
  if (refused !== undefined) return refused;
  let hasTurn = at.queue.isBusy(keys);
  if (hasTurn) await at.queue.enter(keys);
  for (let attempts = 0; attempts < attemptsMax; attempts++) {
    const fallback = attempts === attemptsBeforeFallback ? work.single?.fallback : undefined;
    const startMs = eventLoop.nowMs();
    const result = await (fallback === undefined ? attempt(work, keys, at, hasTurn) : fallBack(fallback, at));
    if (result !== 'conflict') {
      if (hasTurn && eventLoop.random() < courtesy.share) await letOthersWin(eventLoop.nowMs() - startMs);
      at.queue.leave(result.tag === 'failed' && !metLimit(result));
      return result.tag === 'failed' ? storeError(result) : result;
    }
    if (!hasTurn) await at.queue.enter(keys);
    hasTurn = true;
  }
  at.queue.leave();
  return contended;
};

/** Executes one command. The connection's later commands must wait for the reply. */
export const executeDependent = async (plan: DependentPlan, at: StoreAt, bytesMax: number): Promise<Reply> => {
  const reply = await run({ plan: () => [plan], watched: [], single: plan, bytesMax }, at);
  return reply.tag === 'array' ? (reply.items?.[0] as Reply) : reply;
};

/** Executes a transaction and returns the reply of EXEC. The connection's later commands must wait for it. */
export const executeOptimistically = (
  plan: () => readonly Planned[],
  watched: readonly Condition[],
  at: StoreAt,
  bytesMax: number,
): Promise<Reply> => run({ plan, watched, bytesMax }, at);
