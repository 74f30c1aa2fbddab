/** The commands of a read-only user. A command that is not listed here is refused. */
import { type Args, lower } from './arguments.js';
import type { ServedCommand } from './connection-state.js';
import { errorReply, type Reply } from './resp-reply.js';

/** Scripts run as with EVAL_RO, and a transaction checks each command as it is queued. */
const harmless: ReadonlySet<string> = new Set(
  [
    'auth client command echo hello ping quit reset select',
    'cluster config info readonly readwrite role time wait',
    'psubscribe punsubscribe sentinel subscribe unsubscribe',
    'dbsize keys randomkey scan',
    'discard exec multi unwatch watch',
    'eval eval_ro evalsha evalsha_ro',
  ].flatMap((names) => names.split(' ')),
);

/** FLUSH and KILL would disturb the scripts of other users. */
const harmlessOfScript: readonly string[] = ['load', 'exists', 'debug', 'help'];

/** The error for a read-only user who sends this command; `undefined` if it may run. */
export const refusalToReader = (name: string, command: ServedCommand, args: Args): Reply | undefined => {
  if ('plan' in command ? !command.writes : harmless.has(name)) return undefined;
  if (name === 'script' && harmlessOfScript.includes(lower(args[0]))) return undefined;
  return errorReply(`NOPERM this user is read-only, and has no permissions to run the '${name}' command`);
};
