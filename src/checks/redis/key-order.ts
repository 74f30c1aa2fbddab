/** Which commands may overtake each other on a gateway that keeps a connection's order only on each key. */
import type { Operation } from './history.js';
import { nameOf } from './model/dispatch.js';
import { keyModels } from './model/keys.js';
import type { Session } from './model/state.js';
import type { Resp, Words } from './wire.js';

/** The connections to such gateways, by index, and all keys that they use. */
export interface KeyOrdered {
  readonly connections: ReadonlySet<number>;
  readonly keys: readonly string[];
}

const isOnKeys = (words: Words): boolean => nameOf(words) in keyModels;
const isError = (reply: Resp | undefined): boolean => typeof reply === 'string' && reply.startsWith('-');

/** Whether later commands may execute first. Those depend on any command that changes the connection's settings. */
export const mayBeOvertaken = ({ words }: Operation, { queue }: Session): boolean =>
  queue === undefined ? isOnKeys(words) : nameOf(words) === 'exec' && queue.every(isOnKeys);

/**
 * The keys on which a command keeps its order. The gateway rejects an invalid command without the store, so such a
 * command does not order the earlier commands on one key before the later ones on another.
 */
export const orderedKeys = (
  { words, reply }: Operation,
  { queue, watched }: Session,
  { keys }: KeyOrdered,
): readonly string[] => {
  const keysIn = (args: Words): readonly string[] => args.filter((word) => keys.includes(word));
  if (queue !== undefined) {
    if (nameOf(words) !== 'exec' || !Array.isArray(reply)) return [];
    return [...watched, ...queue.flatMap((queued, i) => (isError(reply[i + 1]) ? [] : keysIn(queued)))];
  }
  if (reply === undefined || isError(reply)) return isOnKeys(words) ? keysIn(words).slice(0, 1) : [];
  return keysIn(words).filter((key) => nameOf(words) !== 'watch' || !watched.includes(key));
};
