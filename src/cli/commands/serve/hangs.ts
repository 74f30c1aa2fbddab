/** Lets SIGTERM end a node whose main thread hangs in a user's code. */
import { readFileSync, statSync } from 'node:fs';
import { canWatch, endHangsOnSigterm, useWatchdog } from '../../../platform/watchdog/watchdog.js';
import { savePurityState } from '../../../protocol/purity/interruption.js';
import { E } from '../../../spec/prelude.js';
import { endHungNode } from './node-process.js';

/** Call it before the configuration is loaded, because a user's module can hang while it loads. */
export const watchForHangs = (configFile: string): void => {
  const restoreClocks = savePurityState();
  endHangsOnSigterm(() => {
    restoreClocks();
    endHungNode();
  });
  // The watchdog costs a thread, which a built-in system does without. A package's code gets one once it has loaded.
  // A pipe can be read only once.
  const text = E.tryCatch(() => (statSync(configFile).isFile() ? readFileSync(configFile, 'utf8') : ''), String);
  if (E.isRight(text) && /\.[cm]?[jt]s\b/.test(text.right) && canWatch()) useWatchdog();
};
