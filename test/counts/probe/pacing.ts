/** When a workload sends its requests. */
import { sleep, spendCpu } from './virtual-time.ts';

/** Each request finds the node at rest, so that no race decides what shares a batch or a sync. */
export const repeat = async (count: number, send: (i: number) => Promise<unknown>, cpuMsEach = 1): Promise<void> => {
  for (let i = 0; i < count; i++) {
    await sleep(1);
    spendCpu(cpuMsEach);
    await send(i);
  }
  await sleep(1);
};

/** The protocol version rises, and results are confirmed, some time after a new cluster is ready. */
export const settleMs = 3_000;
