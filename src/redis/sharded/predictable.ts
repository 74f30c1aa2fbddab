/** Which values a gateway must know to compute the outcomes of commands itself. */
import { type Command, textOfKey } from '../../key-value/commands.js';

/** The limit on the values that one commit expects. */
export const guessedBytesMax = 256 * 1024;

/** Whether the outcome depends on nothing but the key's value. A commit cannot expect a TTL, which keeps changing. */
export const isPredictable = (command: Command): boolean =>
  command.tag !== 'ttl' && (command.tag !== 'expire' || command.when === 'always');

const ignoresValue = (command: Command): boolean =>
  (command.tag === 'set' || command.tag === 'setWithTtl') && command.when === 'always';

/** The keys whose values decide the outcomes of `commands`; `undefined` if their values are not enough. */
export const keysToKnow = (commands: readonly Command[]): readonly Uint8Array[] | undefined => {
  if (!commands.every(isPredictable)) return undefined;
  const seen = new Set<string>();
  const keys: Uint8Array[] = [];
  for (const command of commands) {
    const text = textOfKey(command.key);
    if (!seen.has(text) && !ignoresValue(command)) keys.push(command.key);
    seen.add(text);
  }
  return keys;
};
