/** Opens a connection: loads the configuration, the system and the key as the command line does. */

import { timeoutProblem } from '../../client/failure.js';
import type { ClientOperation, ClientOperations } from '../../define/tools/operations.js';
import { readClusterConfig, withClientKey } from '../../operations/config/client-config.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { UsageError } from '../../platform/outcome.js';
import type { AnyService } from '../../services/api.js';
import { type Definition, definitionOf } from '../../services/definition.js';
import { isModulePath } from '../../services/modules/modules.js';
import { isBundled } from '../../spec/bundled.js';
import { E } from '../../spec/prelude.js';
import { type LoadedCluster, loadCluster } from '../registry/cluster-config.js';
import { clientConfigFor } from '../registry/last-good-config.js';
import { lacksModule, operationsOf, serviceOf } from '../registry/operations.js';
import type { CallError } from './call-error.js';
import { Caller } from './caller.js';
import type { CallOptions, CallSettings, Connection, ConnectOptions, Opener } from './connection.js';
import { EngineCalls } from './engine-calls.js';
import { feedKey } from './events.js';
import { pollWhileIdle, withMemberList } from './members.js';
import { positionalArguments, withEngine, withService } from './service-calls.js';
import { watchKey } from './watch.js';
import { Watches } from './watches.js';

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
    const loaded = await loadCluster(clientConfigFor(path));
    return { ...loaded, config: orThrow(withClientKey(loaded.config, path, keyFile)) };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    // The readers are those of the command line, whose advice names flags.
    throw new UsageError(error.message.replace('with --key', 'as keyFile'));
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
    const rows = config.nodes.map(({ id, address }, i) => ({ id, address, reply: replies[i] ?? null }));
    // A discovered node that is silent may have left long ago.
    const shown = rows.filter(({ id, address, reply }) => reply !== null || id !== address);
    return { value: Object.fromEntries(shown.map(({ id, reply }) => [id, reply])) };
  },
};

/** What all results of `with` share. */
interface Shared extends Pick<Connection, 'operations' | 'close'> {
  readonly watches: Watches;
  readonly run: Caller['call'];
  readonly service: Definition | undefined;
}

const resultIn = <A>(outcome: E.Either<CallError, A>): A => {
  if (E.isLeft(outcome)) throw outcome.left;
  return outcome.right;
};

/** A program with idempotency keys calls this for each write. */
const connectionOf = (shared: Shared, settings: CallOptions): Connection => {
  const { run, service, operations, close } = shared;
  const tryCall = ((name, ...args) => run(name, args, settings)) as Connection['tryCall'];
  const call = (async (name, ...args) => resultIn(await run(name, args, settings))) as Connection['call'];
  const withSettings = (changed: CallOptions): Connection => {
    assertOptions(changed, [...settingNames, 'idempotencyKey']);
    return connectionOf(shared, { ...settings, ...changed });
  };
  const methods: Record<string | symbol, unknown> = {
    [watchKey]: shared.watches.starter(call),
    [feedKey]: shared.watches.feed,
  };
  if (service !== undefined)
    for (const name in service.language.askArguments)
      methods[name] = async (named: unknown) =>
        resultIn(await run(name, positionalArguments(service, name, named), settings));
  return Object.assign(methods, { operations, call, tryCall, with: withSettings, close });
};

/** The given service must be the cluster's. Another one could send requests that mean something else there. */
const serviceFor = async (loaded: LoadedCluster, given: ConnectOptions['api']): Promise<AnyService | undefined> => {
  if (given === null) return loaded.system.api;
  const own = isBundled && given !== undefined ? loaded.system.api : await serviceOf(loaded);
  const { system, application = '' } = loaded.config;
  if ((given ?? own) === undefined && lacksModule(loaded.config))
    throw new UsageError(
      `The application's module ${application} does not exist on this machine. Copy it there, or pass the service as "api". To send only raw requests, pass "api: null".`,
    );
  if (given === undefined) return own;
  const { name } = definitionOf(given);
  if (own === undefined ? isModulePath(application) : own.name === name) return given;
  throw new UsageError(
    `"api" is the service ${name}, but the cluster runs ${own?.name ?? system}. Pass the cluster's service, or omit "api".`,
  );
};

/** The work of `connect`. */
export const open: Opener['open'] = async (path, options) => {
  if ('kind' in options || 'parts' in options)
    throw new TypeError('The second argument of connect holds options: write { api } or { system }.');
  assertOptions(options, ['api', 'system', 'keyFile', ...settingNames]);
  const { system, config } = await load(path, options);
  const api = await serviceFor({ system, config }, options.api);
  const service = api && definitionOf(api);
  const operations: ClientOperations = { status, ...(await operationsOf(system, api)) };
  const offered = Object.entries(operations)
    .filter(([, { application = config.application }]) => application === config.application)
    .map(([name, { args = [] }]) => [name, args]);
  const problems = new Set<string>();
  const cluster = { system, config: withMemberList(reportingTo(problems, config)) };
  const watches = new Watches(cluster, service, options.timeoutMs);
  const caller = new Caller(cluster, operations, problems);
  const call = caller.call.bind(caller);
  const typed = service === undefined ? call : withService(service, call);
  const engine = service && (await EngineCalls.of(cluster, service));
  const run = service && engine ? withEngine(service, engine, { config, problems }, typed) : typed;
  const stopPolling = pollWhileIdle(cluster);
  const close = async (): Promise<void> =>
    void (await Promise.all([watches.close(), caller.close(), engine?.close(), stopPolling()]));
  return connectionOf({ run, service, watches, operations: Object.fromEntries(offered), close }, options);
};
