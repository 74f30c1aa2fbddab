/**
 * Batches commands across gateway connections. If several connections each have a single GET or SET for a key of the
 * local host, the commands are sent as one `together` request. `runs.ts` does the same within one connection.
 */
import type { GatewaySession } from '../../../src/client/gateway-sessions.js';
import { type SendBatch, shareRequests } from '../../../src/client/shared-requests.js';
import { type Command, textOfKey } from '../shared/commands.js';
import type { Settlement } from './outcome.js';
import { guessBytesMax, type Nearby, planOf, type RunCommand } from './runs.js';

type Session = GatewaySession<Command, Settlement>;

const mayShare = (command: Command, nearby: Nearby): boolean => {
  if (command.tag !== 'get' && (command.tag !== 'set' || command.when !== 'always')) return false;
  const value = command.tag === 'get' ? nearby.valueAt(textOfKey(command.key)) : command.value;
  return (value?.length ?? 0) <= guessBytesMax && nearby.owns(command.key);
};

/** Whether the batch executed nothing, because a range has moved, a guessed value was wrong, or the store is full. */
const isRefused = (settlement: Settlement): boolean =>
  settlement.tag === 'outcome' && (settlement.outcome.tag !== 'done' || !settlement.outcome.done);

/** Returns a factory for per-connection sessions. The sessions from `borrow` must use the same `localOnly` set. */
export const sharedRuns = (borrow: () => Session, nearby: Nearby, localOnly: WeakSet<Command>): (() => Session) => {
  const sendRun: SendBatch<Command, Settlement> = (session, members) => {
    const run = members.map(({ asked }) => ({ command: asked as RunCommand }));
    const plan = planOf(run, nearby);
    const key = run[0]?.command.key;
    if (plan === undefined || key === undefined) {
      for (const { sendAlone } of members) sendAlone();
      return;
    }
    const together: Command = { tag: 'together', key, expected: plan.expected, commands: plan.commands };
    // Never follow a redirect: if the first key had moved to a slow host, every connection in the batch would wait.
    localOnly.add(together);
    session.request(together, (settlement) => {
      let gets = 0;
      for (const { asked, settle, sendAlone } of members) {
        if (isRefused(settlement)) sendAlone();
        else if (settlement.tag === 'failed' || asked.tag === 'set') settle(settlement);
        else settle({ tag: 'outcome', outcome: { tag: 'value', value: plan.found[gets++] ?? null } });
      }
    });
  };
  const connect = shareRequests(borrow);
  return () => {
    const session = connect();
    return {
      request: (command, settled) => session.request(command, settled, mayShare(command, nearby) ? sendRun : undefined),
      close: () => session.close(),
    };
  };
};
