/** An engine's clients in `ironkeel plants --everywhere`. */
import { judgeHistory, lostIncrements } from '../../harness/service.js';
import type { ToolContext } from '../../system/define/tools/context.js';
import type { RunningService } from '../../system/define/tools/service.js';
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
