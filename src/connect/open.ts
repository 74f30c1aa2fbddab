/** Opens a connection: loads the configuration, the system and the key as the command line does. */
import { clusterFrom, configText, type LoadedCluster } from '../cli/cluster-config.js';
import { operationsOf } from '../cli/operations.js';
import { timeoutProblem } from '../client/failure.js';
import { E } from '../spec/prelude.js';
import { readClusterConfig, withClientKey } from '../system/cluster-file/client-config.js';
import type { ClusterConfig } from '../system/cluster-file/cluster-file.js';
import type { ClientOperation, ClientOperations } from '../system/tools/operations.js';
import { UsageError } from '../system/tools/outcome.js';
import { Caller } from './caller.js';
import type { CallSettings, Connection, ConnectOptions, Opener } from './connection.js';

const settingNames = ['timeoutMs', 'bytes'];

const assertOptions = (options: CallSettings, names: readonly string[]): void => {
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined) throw new TypeError(`There is no option "${unknown}": use { ${names.join(', ')} }.`);
  const problem = timeoutProblem(options.timeoutMs ?? 0);
  if (problem !== undefined) throw new TypeError(`timeoutMs is ${options.timeoutMs}, but ${problem}.`);
};

const orThrow = <A>(result: E.Either<string, A>): A => {
  if (E.isLeft(result)) throw new UsageError(result.left);
  return result.right;
};

const load = async (path: string, { system, keyFile }: ConnectOptions): Promise<LoadedCluster> => {
  try {
    if (system !== undefined) return { system, config: orThrow(readClusterConfig(path, system, keyFile)) };
    const loaded = await clusterFrom(configText(path), path);
    return { ...loaded, config: orThrow(withClientKey(loaded.config, path, keyFile)) };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    // The readers are those of the command line, whose advice names flags.
    throw new UsageError(error.message.replace('with --config', 'to connect').replace('with --key', 'as keyFile'));
  }
};

/** `config` for sockets that add their problems with keys and host names to `problems`. */
const reportingTo = (problems: Set<string>, config: ClusterConfig): ClusterConfig => ({
  ...config,
  names: { onEvent: ({ what, message }) => void (what !== 'resolved' && problems.add(message)) },
  ...(config.keys && { keys: { ...config.keys, onNews: ({ message }) => void problems.add(message) } }),
});

/** Every system has this operation, including those that take no requests. */
const status: ClientOperation = {
  timeoutMs: 1000,
  run: async ({ config, askNodes, timeoutMs }) => {
    const replies = await askNodes(timeoutMs);
    return { value: Object.fromEntries(config.nodes.map(({ id }, i) => [id, replies[i] ?? null])) };
  },
};

const connectionOf = (caller: Caller, operations: Connection['operations'], settings: CallSettings): Connection => {
  const tryCall = ((name, ...args) => caller.call(name, args, settings)) as Connection['tryCall'];
  return {
    operations,
    tryCall,
    call: async (name, ...args) => {
      const outcome = await tryCall<never>(name, ...args);
      if (E.isLeft(outcome)) throw outcome.left;
      return outcome.right;
    },
    with: (changed) => {
      assertOptions(changed, settingNames);
      return connectionOf(caller, operations, { ...settings, ...changed });
    },
    close: () => caller.close(),
  };
};

/** The work of `connect`. */
export const open: Opener['open'] = async (path, options) => {
  assertOptions(options, ['system', 'keyFile', ...settingNames]);
  const { system, config } = await load(path, options);
  const operations: ClientOperations = { status, ...(await operationsOf(system)) };
  const offered = Object.entries(operations)
    .filter(([, { application = config.application }]) => application === config.application)
    .map(([name, { args = [] }]) => [name, args]);
  const problems = new Set<string>();
  const caller = new Caller({ system, config: reportingTo(problems, config) }, operations, problems);
  return connectionOf(caller, Object.fromEntries(offered), options);
};
