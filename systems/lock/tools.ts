/** What the lock adds to the command line: its watcher in `ironkeel plants --everywhere`. */
import { newHistory } from '../../src/harness/history.js';
import { awaitedLater, serviceTimeoutMs } from '../../src/harness/service.js';
import { monotonicNowMs } from '../../src/host/real-time.js';
import type { ServiceTool } from '../../src/system/tools/service.js';

/** The lock has no clients. A watcher polls the nodes, and each new epoch counts as a reply. */
export const service: ServiceTool = {
  nodes: 3,
  parameters: { holdMs: 5, resendMs: 10 },
  start: async ({ askNodes }) => {
    const history = newHistory();
    const holders = new Map<number, number>();
    let [running, twice] = [true, false];
    const look = async (): Promise<void> => {
      const id = history.call('watcher', { op: 'status', args: [] });
      const before = holders.size;
      const told = await askNodes(100);
      for (const [i, fields] of told.entries()) {
        if (fields?.holds !== true) continue;
        const epoch = Number(fields.epoch);
        twice ||= (holders.get(epoch) ?? i) !== i;
        holders.set(epoch, i);
      }
      if (holders.size > before) history.returned(id, null);
      else history.failed(id);
    };
    const watch = async (): Promise<void> => {
      while (running) await look();
    };
    const watching = awaitedLater(watch());
    return {
      history,
      stop: async () => {
        running = false;
        await watching;
      },
      lost: async () => {
        const before = holders.size;
        for (const endMs = monotonicNowMs() + serviceTimeoutMs; holders.size === before; await look()) {
          if (monotonicNowMs() > endMs) throw new Error('the lock has stopped circulating');
        }
        return 0;
      },
      judge: () => (twice ? 'not' : 'linearizable'),
    };
  },
};
