/** The command-line tools of replicated IronKV. They are IronKV's own, and treat each group as a host. */
import type { BenchTool } from '../../../src/define/tools/bench.js';

export { commands, operations, shards, status, store } from './tools.js';

/** The records are spread evenly over the groups. */
export const bench: BenchTool = {
  administrators: 1,
  flags: ['--op', '--workload', '--records', '--value-bytes', '--sockets', '--nodes'],
  op: 'get',
  start: async (context, settings) => (await import('./bench.js')).startBench(context, settings),
  fields: () => ({ app: 'kv' }),
};
