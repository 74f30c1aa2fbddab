/** IronRSM's CLI tools. */
import { serviceTools } from '../../../src/replication/tools/tools.js';

export const { operations, store, bench, service } = serviceTools({
  label: 'IronRSM',
  parameters: { viewTimeoutMs: 60, viewTimeoutMsMax: 200, heartbeatPeriodMs: 10 },
  judge: async () => (await import('./bench-judge.js')).judgeReport(),
});
