/** The parts of an atomic unit of work: one script, or the scripts and commands of a transaction. */
import { textOfKey } from '../../key-value/commands.js';
import type { Args } from '../arguments.js';
import type { Planned } from '../plans.js';
import { errorReply, type Reply } from '../resp-reply.js';
import type { Changes, Entry } from './changes.js';
import { type NeedsKeys, type Refusal, type ScriptCall, type Stopped, type StoreLimits, stopped } from './jobs.js';
import type { ScriptRunner } from './workers.js';

/** How often one call is restarted because it used keys that it had not declared. */
const discoveriesMax = 100;

/** What steps run with. */
export interface StepContext {
  readonly workers: ScriptRunner;
  readonly limits: StoreLimits;
  readonly refusal: Refusal;
}

/** A script or a command. It runs again after a conflict. */
export interface Step {
  /** The keys that it is known to use. */
  readonly keys: Iterable<string>;
  /** Adds its writes to `changes`, unless it fails. */
  run(changes: Changes, context: StepContext): Promise<Reply | NeedsKeys | Stopped> | Reply;
}

/** A command on keys. It is planned for each attempt, because a date such as EXPIREAT's becomes a TTL. */
export const commandStep = (keys: Args, plan: () => Planned): Step => ({
  keys: keys.map(textOfKey),
  run: (changes) => changes.run(plan(), keys),
});

/** A step with a fixed reply, such as an error in its arguments. */
export const replyStep = (reply: Reply): Step => ({ keys: [], run: () => reply });

/** A call of a script. If the script uses a key that it did not declare, it starts again with that key added. */
export const scriptStep = (call: ScriptCall): Step => {
  const keys = new Set(call.keys.map(textOfKey));
  let discoveries = 0;
  const run: Step['run'] = async (changes, context) => {
    const entries = new Map([...keys].map((key) => [key, changes.get(key) as Entry]));
    const result = await context.workers.run({ tag: 'run', call, entries, limits: context.limits }, context.refusal);
    switch (result.tag) {
      case 'returned':
        changes.merge(result.written);
        return { tag: 'encoded', bytes: result.reply };
      case 'raised':
        return errorReply(result.message);
      case 'needsKeys':
        if (++discoveries > discoveriesMax)
          return stopped(`used undeclared keys in more than ${discoveriesMax} commands and must pass them in KEYS`);
        for (const key of result.keys) keys.add(key);
        return result.keys.every((key) => changes.get(key) !== undefined) ? run(changes, context) : result;
      case 'stopped':
        return result;
      case 'compiled':
        throw new Error('a worker only compiled a script that it should have run');
    }
  };
  return { keys, run };
};
