/** An engine's clients in `ironkeel plants --everywhere`. */

import type { ToolContext } from '../../define/tools/context.js';
import type { RunningService } from '../../define/tools/service.js';
import { judgeHistory, lostIncrements } from '../../tools/service.js';
import { RsmLoad } from './mixed-load.js';

/** A service on a busy machine needs time to settle. */
const readTimeoutMs = 30_000;

/** Starts the clients. */
export const startService = ({ config }: ToolContext): RunningService => {
  const cluster = { name: config.cluster, replicas: config.nodes.map(({ address }) => address) };
  const load = new RsmLoad(cluster);
  const { history, ledger } = load;
  load.start();
  return {
    history,
    stop: () => load.stop(),
    lost: async () => lostIncrements(ledger, await load.readBack(readTimeoutMs)),
    judge: () => judgeHistory('table', history),
  };
};
