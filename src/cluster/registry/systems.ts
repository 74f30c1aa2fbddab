/**
 * The registry of systems, each loaded on demand: built-in systems, those that a custom command line adds, and modules.
 * Other code under src/ should reach the systems through this directory.
 */
import { isAbsolute } from 'node:path';
import type { Simulation } from '../../checks/simulator/campaign/simulation.js';
import type { Steering } from '../../checks/simulator/steering.js';
import type { Runner, System } from '../../define/define-system.js';
import { checkedAlone } from '../../define/layers/checked-alone.js';
import { UsageError } from '../../platform/outcome.js';
import { isService } from '../../services/api.js';
import {
  type Exports,
  importModule,
  isDeployed,
  isModulePath,
  packageFile,
  placeFrom,
} from '../../services/modules/modules.js';
import { E } from '../../spec/prelude.js';

const own: Readonly<Record<string, () => Promise<System>>> = {
  ironrsm: async () => (await import('../../../systems/ironrsm/system.js')).ironrsm,
  ironkv: async () => (await import('../../../systems/ironkv/system.js')).ironkv,
  'ironkv-replicated': async () => (await import('../../../systems/ironkv/replicated/system.js')).ironkvReplicated,
  lock: async () => (await import('../../../systems/lock/system.js')).lock,
  lockserv: async () => (await import('../../../systems/lockserv/system.js')).lockServ,
  'lockserv-seqnum': async () => (await import('../../../systems/lockserv/system.js')).lockServSeqNum,
  'lockserv-reliable': async () => (await import('../../../systems/lockserv/system.js')).lockServReliable,
  'primary-backup': async () => (await import('../../../systems/primary-backup/system.js')).primaryBackup,
  raft: async () => (await import('../../../systems/raft/system.js')).raftSystem,
  vard: async () => (await import('../../../systems/vard/system.js')).vard,
  wormpaxos: async () => (await import('../../../systems/wormpaxos/system.js')).wormpaxos,
  wormspace: async () => (await import('../../../systems/wormspace/system.js')).wormspace,
  wormlog: async () => (await import('../../../systems/wormlog/system.js')).wormlog,
  wormtx: async () => (await import('../../../systems/wormtx/system.js')).wormtx,
};

/** The engine that runs a service unless the user names another. */
export const serviceEngine = 'ironrsm';

/** The engines on which a test can script a service's cluster. */
export const scriptedEngines = ['ironrsm', 'raft'] as const;

/** The subjects of `ironkeel bench` that are short for a system. `bench judge` and `bench compare` measure these. */
export const benchSubjects: Readonly<Record<string, string>> = { rsm: 'ironrsm', kv: 'ironkv' };

/** Added systems are kept in this environment variable, so that worker threads and child processes inherit them. */
const variable = 'IRONKEEL_SYSTEMS';

const further = (): Readonly<Record<string, string>> =>
  JSON.parse(process.env[variable] ?? '{}') as Readonly<Record<string, string>>;

/** Registers more systems by name, each with the URL of the module that exports it. */
export const addSystems = (systems: Readonly<Record<string, URL>>): void => {
  const added = Object.entries(systems).map(([name, { href }]) => [name, href]);
  process.env[variable] = JSON.stringify({ ...further(), ...Object.fromEntries(added) });
};

/** Whether `name` is one of Ironkeel's own systems. */
export const isBuiltIn = (name: string): boolean => Object.hasOwn(own, name);

/** The names of the built-in and added systems. */
export const systemNames = (): readonly string[] => [...new Set([...Object.keys(own), ...Object.keys(further())])];

/** Resolves `name` to a module path from the directory `folder`. `undefined` for a built-in or unknown name. */
export const moduleOf = (name: string, folder = process.cwd()): string | undefined => {
  if (Object.hasOwn(own, name)) return undefined;
  const module = further()[name] ?? name;
  if (isModulePath(module)) return placeFrom(folder, module);
  const [packageName = '', exported] = module.split('#');
  const file = packageFile(folder, packageName);
  return file === undefined || !isAbsolute(file) ? undefined : [file, exported].filter(Boolean).join('#');
};

/** How a cluster configuration in any directory names the system that `name` means in the working directory. */
export const configuredName = (name: string): string =>
  systemNames().includes(name) ? name : (moduleOf(name) ?? name);

/** Whether `value` is a result of `defineSystem`. */
export const isSystem = (value: unknown): value is System =>
  typeof value === 'object' && value !== null && 'gatewayProblem' in value && 'explorations' in value;

/** The exports that satisfy `is`: only the named one if `name` is given, otherwise `default`, or else all matches. */
const pick = <A>(exports: Exports, name: string | undefined, is: (value: unknown) => value is A): readonly A[] => {
  const named = exports[name ?? 'default'];
  if (is(named)) return [named];
  return name === undefined ? [...new Set(Object.values(exports).filter(is))] : [];
};

/**
 * Loads the export that satisfies `is` from `module`, an absolute path with an optional `#name`. Throws a `UsageError`
 * if there is none or the choice is ambiguous. `what` and `mend` are that error's noun and advice.
 */
export const exportOf = async <A>(
  module: string,
  is: (value: unknown) => value is A,
  what: string,
  mend: string | ((exports: Exports) => string),
): Promise<A> => {
  const [file = '', name] = module.split('#');
  const loaded = await importModule(file);
  if (E.isLeft(loaded)) throw new UsageError(`${loaded.left}.`);
  const [found, ...others] = pick(loaded.right, name, is);
  if (found === undefined) {
    const advice = typeof mend === 'string' ? mend : mend(loaded.right);
    throw new UsageError(`${file} exports no ${what}${name === undefined ? '' : ` "${name}"`}: ${advice}.`);
  }
  if (others.length > 0)
    throw new UsageError(
      `${file} exports more than one ${what}. Choose one with ${file}#NAME, or add a default export.`,
    );
  return found;
};

/** A bare `SystemDefinition` lacks most of what commands need. */
const adviceFor = (exports: Exports): string => {
  if (isService(exports.default))
    return `it exports a service. Configure "system: ${serviceEngine}", and name this file as the "application"`;
  const isDefinition = (value: unknown): boolean =>
    typeof value === 'object' && value !== null && 'refinement' in value && 'createHost' in value;
  const [name] = Object.entries(exports).find(([, value]) => isDefinition(value)) ?? [];
  return name === undefined
    ? 'export the result of defineSystem'
    : `"${name}" is a SystemDefinition, which the command line cannot run. Export the result of defineSystem`;
};

/** The system in a module, or that of a Modular PlusCal spec. */
export const systemIn = async (module: string): Promise<System> => {
  if (isDeployed(module)) return (await import('./deployed.js')).deployedSystemIn(module);
  // The module will import the package. Its hooks double the time of every import, so this one comes before them.
  await import('../../index.js');
  return exportOf(module, isSystem, 'system', adviceFor);
};

/**
 * Loads a system by name, module path or package, resolved from the directory `folder`. Returns `undefined` for an
 * unknown name. Throws a `UsageError` if the module exports no system.
 */
export const loadSystem = async (name: string, folder?: string): Promise<System | undefined> => {
  if (Object.hasOwn(own, name)) return own[name]?.();
  const module = moduleOf(name, folder);
  return module === undefined ? undefined : systemIn(module);
};

/** The help of an argument that names any system. */
export const systemArgumentHelp = (): string =>
  `a module path such as ./system.ts, or one of: ${systemNames().join(', ')}`;

/** The help text of `--system`. */
export const systemHelp = 'module of the system that wrote the data, if it is not built in';

/** Like `loadSystem`, but throws a `UsageError` for an unknown name. */
export const systemNamed = async (name: string): Promise<System> => {
  const system = await loadSystem(name);
  if (system !== undefined) return system;
  throw new UsageError(
    `There is no system "${name}": choose from ${systemNames().join(', ')}, or name a module such as ./system.ts.`,
  );
};

/**
 * Loads the system that a file names as `recorded`. `module` is the value of `--system`, for a system that is not built
 * in. `what` is the start of the error message.
 */
export const systemOf = async (recorded: string, module: string | undefined, what: string): Promise<System> => {
  const system = module === undefined ? await loadSystem(recorded) : await systemNamed(module);
  if (system === undefined)
    throw new UsageError(`${what} of the system "${recorded}", which is not built in. Pass its module with --system.`);
  if (system.name !== recorded)
    throw new UsageError(`${what} of the system "${recorded}", but ${module ?? recorded} is "${system.name}".`);
  return system;
};

/** Loads a simulation from command-line arguments. A campaign's worker threads also call it. */
export const simulationNamed = async (
  name: string,
  runner: Runner,
  application?: string,
  steering?: Steering,
): Promise<Simulation> => {
  const system = await checkedAlone(await systemNamed(name));
  if (application === undefined) return system.simulation(runner, undefined, steering);
  if (application === 'etcd' && system.applications.includes(application))
    return system.simulation(runner, application, steering);
  if (!system.applicationFiles || !isModulePath(application))
    throw new UsageError(
      '--application applies only to a replication engine, and takes etcd (IronRSM and Raft) or a module path such as ./application.ts.',
    );
  return system.simulation(runner, placeFrom(process.cwd(), application), steering);
};
