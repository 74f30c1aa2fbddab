/** Which commands wait for a starting node. Probes, Sentinel queries and a client's handshake are answered at once. */
import { StartupHold } from '../network/ports/startup-hold.js';
import { type Args, lower } from './arguments.js';
import { keyCommands } from './commands.js';
import { keySpaceCommands } from './key-space-commands.js';
import { scriptCommands } from './lua/commands.js';

/** After so long, the node is probably waiting for an operator, and its clients are better served by the reason. */
export const heldMsMax = 10_000;

/** The hold of a port that opens now. Once it has expired, commands get `LOADING` at once. */
export const expiringHold = (): StartupHold => {
  const hold = new StartupHold();
  setTimeout(() => hold.end('refusing'), heldMsMax).unref();
  return hold;
};

/** Whether the command reads or writes keys, or uses scripts. */
export const usesStore = (words: Args): boolean => {
  const name = lower(words[0]);
  return keyCommands.has(name) || Object.hasOwn(keySpaceCommands, name) || Object.hasOwn(scriptCommands, name);
};
