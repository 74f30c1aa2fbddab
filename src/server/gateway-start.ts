/** Delays the `ready` event until the node's gateway can serve its clients. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from '../system/monitoring/events.js';

const pollMs = 10;

/** A replica normally catches up sooner, so only a longer wait is logged. */
const pollsUntilLog = 500;

/** Resolves once `whyUnready` has no reason left, or the node stops. */
export const gatewayCanServe = async (
  whyUnready: () => string | undefined,
  isEnding: () => boolean,
  log: Log,
): Promise<void> => {
  for (let polls = 0; !isEnding(); polls++) {
    const why = whyUnready();
    if (why === undefined) return;
    if (polls === pollsUntilLog)
      log('info', 'waiting', { for: [], message: `the gateway serves no clients yet: ${why}` });
    await sleep(pollMs);
  }
};
