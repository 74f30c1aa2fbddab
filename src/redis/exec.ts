/** EXEC: plans the queued commands, has the store execute them atomically, and then runs those about the connection. */
import { eventLoop } from '../network/event-loop.js';
import type { StoreAt } from './backing.js';
import { type ConnectionState, otherDatabase, type ServedCommand, selectsOtherDatabase } from './connection-state.js';
import { dependenciesOf } from './draft.js';
import { droppedReply, executeTogether } from './execution.js';
import { evalNames } from './lua/commands.js';
import { commitWithScripts } from './lua/transaction.js';
import { executeOptimistically } from './optimistic.js';
import { type Plan, type Planned, replying } from './plans.js';
import { nil, type Reply, type RespVersion } from './resp-reply.js';
import { replyBytes } from './slots.js';
import type { Gathered } from './transaction.js';

/** After so long, the commands about the connection let the node take its steps. */
const sliceMs = 20;

/** Planning waits for EXEC, because a date such as EXPIREAT's becomes a TTL that counts from now. */
const planAll = ({ queued }: Gathered<ServedCommand>): Planned[] => {
  let isElsewhere = false;
  return queued.map(({ name, command, args }) => {
    if ('plan' in command) return isElsewhere ? otherDatabase : command.plan(args);
    if (name === 'select') isElsewhere = selectsOtherDatabase(args[0]) ?? isElsewhere;
    return nil;
  });
};

const unconditional = (planned: readonly Planned[]): Plan[] | undefined =>
  planned.some((one) => dependenciesOf(one).length > 0)
    ? undefined
    : planned.map((one) => ('tag' in one ? replying(one) : (one as Plan)));

/** The plans of a transaction that is a single request to the store, so that later commands need not wait for it. */
export const pipelinedPlans = (gathered: Gathered<ServedCommand>): readonly Plan[] | undefined =>
  gathered.queued.every(({ command }) => 'plan' in command) ? unconditional(planAll(gathered)) : undefined;

const commit = (gathered: Gathered<ServedCommand>, at: StoreAt, replyBytesMax: number): Promise<Reply> => {
  const plans = unconditional(planAll(gathered));
  if (plans === undefined) return executeOptimistically(() => planAll(gathered), gathered.watched, at, replyBytesMax);
  const io = { session: at.session, store: at.store, replyBytesMax };
  return new Promise((resolve) => executeTogether(plans, gathered.watched, io, resolve));
};

/** Executes any transaction. The connection's later commands must wait for the reply. */
export const executeTransaction = async (
  gathered: Gathered<ServedCommand>,
  at: StoreAt,
  connection: ConnectionState,
): Promise<Reply> => {
  const committed = gathered.queued.some(({ name }) => evalNames.has(name))
    ? await commitWithScripts(gathered, at, connection)
    : await commit(gathered, at, connection.replyBytesMax);
  if (committed.tag !== 'array' || committed.items === null) return committed;
  const items = [...committed.items];
  const versions: RespVersion[] = [];
  let room = connection.replyBytesMax - replyBytes(committed);
  let sliceEndsMs = eventLoop.nowMs() + sliceMs;
  for (const [i, { name, command, args }] of gathered.queued.entries()) {
    if ('run' in command && !evalNames.has(name)) {
      const reply = await command.run(args, connection);
      const bytes = replyBytes(reply);
      items[i] = bytes > room ? droppedReply : reply;
      if (bytes <= room) room -= bytes;
      if (eventLoop.nowMs() > sliceEndsMs) {
        await new Promise<void>((resolve) => eventLoop.setImmediate(resolve));
        sliceEndsMs = eventLoop.nowMs() + sliceMs;
      }
    }
    versions.push(connection.version);
  }
  return { tag: 'array', items, versions };
};
