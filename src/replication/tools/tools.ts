/** An engine's additions to the command line. Loads are imported on demand, so that `client` starts quickly. */
import type { BenchTool } from '../../define/tools/bench.js';
import type { SystemTools } from '../../define/tools/tools.js';
import { defaultServiceParameters } from '../shared/configuration.js';
import { engineOperations, store } from './client.js';

/** Describes an engine to `serviceTools`. */
export interface EngineTools extends Pick<BenchTool, 'judge'> {
  /** Its name in `ironkeel bench compare`. */
  readonly label: string;
  /** `false` if it answers every read with `null`. `connect` then uses the log at once, and saves a round trip. */
  readonly answersReads?: boolean;
  /** Short timeouts, so that leaders change often in `ironkeel plants --everywhere`. */
  readonly parameters?: Readonly<Record<string, number>>;
}

/** The log is short, so that a replica that lags receives a state transfer in pieces. */
const shortLog = { logLengthMax: 64, catchUpOpsMax: 64, retainOpsMax: 1, pieceBytesMax: 1024 };

/** The client operations, the benchmark and the load of `ironkeel plants --everywhere`. */
export const serviceTools = ({
  label,
  parameters,
  judge,
  answersReads = true,
}: EngineTools): Required<Pick<SystemTools, 'operations' | 'store' | 'bench' | 'service'>> => ({
  operations: engineOperations(answersReads),
  store,
  bench: {
    flags: ['--op', '--workload', '--records', '--value-bytes', '--sockets', '--nodes', '--keys'],
    bundleMax: defaultServiceParameters.sessionWindow,
    start: async (context, settings) => (await import('./bench.js')).startBench(context, settings),
    ...(judge && { judge }),
    gateway: {
      label: `${label}, 3 replicas`,
      node: async ({ config }) =>
        (await import('./leader.js')).findLeaderAmong(config.cluster, () => config.nodes.map(({ address }) => address)),
    },
  },
  service: {
    nodes: 3,
    application: 'kv',
    parameters: { ...shortLog, ...parameters },
    start: async (context) => (await import('./service.js')).startService(context),
  },
});
