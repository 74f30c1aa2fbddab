/** EXEC of a transaction that contains scripts. All its commands run on a copy of the keys, and commit together. */
import type { StoreAt } from '../backing.js';
import { keysOf } from '../commands.js';
import { type ConnectionState, otherDatabase, type ServedCommand, selectsOtherDatabase } from '../connection-state.js';
import { array, nil, type Reply } from '../resp-reply.js';
import type { Gathered } from '../transaction.js';
import { evalNames, stepOfEval } from './commands.js';
import { commandStep, replyStep, type Step } from './steps.js';

/** Returns one reply per queued command, with a placeholder for those about the connection, or EXEC's error. */
export const commitWithScripts = async (
  { queued, watched }: Gathered<ServedCommand>,
  at: StoreAt,
  connection: ConnectionState,
): Promise<Reply> => {
  const steps: Step[] = [];
  let { isElsewhere } = connection;
  for (const { name, command, args } of queued) {
    if (name === 'select') isElsewhere = selectsOtherDatabase(args[0]) ?? isElsewhere;
    if (!('plan' in command) && !evalNames.has(name)) steps.push(replyStep(nil));
    else if (isElsewhere) steps.push(replyStep(otherDatabase));
    else if ('plan' in command)
      steps.push(commandStep(keysOf(command, [Buffer.from(name), ...args]), () => command.plan(args)));
    else {
      const step = await stepOfEval(name, args, connection);
      steps.push('tag' in step ? replyStep(step) : step);
    }
  }
  const task = { steps, reply: array, watched, at, bytesMax: connection.replyBytesMax };
  return connection.scripts.execute(task, connection);
};
