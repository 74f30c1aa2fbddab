/** What IronRSM adds to the command line. Loads are imported when they start, so that `client` stays quick. */
import type { BenchTool } from '../../../src/system/tools/bench.js';
import type { ServiceTool } from '../../../src/system/tools/service.js';
import { defaultParameters } from '../shared/configuration.js';

export { operations, store } from './client.js';

/** Three replicas under a load of Gets, Sets or increments. */
export const bench: BenchTool = {
  flags: ['--op', '--workload', '--records', '--value-bytes', '--sockets', '--nodes', '--keys'],
  bundleMax: defaultParameters.sessionWindow,
  start: async (context, settings) => (await import('./bench.js')).startBench(context, settings),
  judge: async () => (await import('./bench-judge.js')).judgeReport(),
  gateway: {
    label: 'IronRSM, 3 replicas',
    node: async ({ config }) =>
      (await import('./leader.js')).findLeaderAmong(config.cluster, () => config.nodes.map(({ address }) => address)),
  },
};

/** Views end quickly and the log is short, so that a replica that lags receives a state transfer in pieces. */
export const service: ServiceTool = {
  nodes: 3,
  application: 'kv',
  parameters: {
    viewTimeoutMs: 60,
    viewTimeoutMsMax: 200,
    heartbeatPeriodMs: 10,
    logLengthMax: 64,
    catchUpOpsMax: 64,
    retainOpsMax: 1,
    pieceBytesMax: 1024,
  },
  start: async (context) => (await import('./service.js')).startService(context),
};
