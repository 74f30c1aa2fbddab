/** The lock's workload for `ironkeel plants --everywhere`. */

import type { ServiceTool } from '../../src/define/tools/service.js';
import { monotonicNowMs } from '../../src/host/real-time.js';
import { RecordedLoad } from '../../src/tools/recorded-load.js';
import { serviceTimeoutMs } from '../../src/tools/service.js';

/** The lock has no clients. A watcher polls the nodes, and each new epoch counts as a reply. */
export const service: ServiceTool = {
  nodes: 3,
  parameters: { holdMs: 5, resendMs: 10 },
  start: async ({ askNodes }) => {
    const load = new RecordedLoad();
    const { history } = load;
    const holders = new Map<number, number>();
    let twice = false;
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
    load.run(1, async () => {
      while (load.isRunning) await look();
    });
    return {
      history,
      stop: () => load.stop(),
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

/** The lock stops at the first node of the ring that cannot take it. */
export const needsEveryNode = true;
