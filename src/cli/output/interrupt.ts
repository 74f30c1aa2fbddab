/** Ctrl-C exits with 130, unless the command installs its own handler. */
import { exitCodes } from '../../platform/outcome.js';

let handler = (): void => {
  process.exit(exitCodes.interrupted);
};

/** Replaces the Ctrl-C handler. */
export const onInterrupt = (own: () => void): void => {
  handler = own;
};

/** Called once, before the command runs. */
export const listenForInterrupts = (): void => {
  // The executable installs a listener for use during loading. Remove it only after adding this one, because removing
  // the last listener would lose a signal that is waiting for the event loop.
  const early = process.listeners('SIGINT');
  process.on('SIGINT', () => handler());
  for (const listener of early) process.off('SIGINT', listener);
};
