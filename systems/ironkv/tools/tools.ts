/** IronKV's command-line tools. Load generators are imported on demand, so that `client` starts quickly. */
import type { BenchTool } from '../../../src/define/tools/bench.js';
import type { StatusTool } from '../../../src/define/tools/cluster-status.js';
import type { ServiceTool } from '../../../src/define/tools/service.js';
import { rebalance } from './rebalance.js';
import { kvStatus } from './status.js';

export { operations, store } from './client.js';
export { shards } from './shards.js';

/** The hosts, their ranges, and the keys that no host or two hosts serve. */
export const status: StatusTool = ({ config }, timeoutMs) => kvStatus(config, timeoutMs);

/** IronKV's subcommands. */
export const commands = { rebalance };

/** The benchmark runs one host. Further hosts would be idle, because the first owns every key until a range moves. */
export const bench: BenchTool = {
  nodes: 1,
  flags: ['--op', '--workload', '--records', '--value-bytes', '--sockets'],
  op: 'get',
  start: async (context, settings) => (await import('./bench.js')).startBench(context, settings),
  fields: ({ records }) => ({ app: 'kv', keys: records }),
  judge: async () => (await import('./bench-judge.js')).judgeReport(),
  gateway: { label: 'IronKV, 1 host' },
};

/** Small pieces make a move take many messages, several of them in flight. */
export const service: ServiceTool = {
  nodes: 3,
  administrators: 1,
  parameters: { delegateKeysMax: 8, delegateRestMs: 0 },
  start: async (context) => (await import('./service.js')).startService(context),
};
