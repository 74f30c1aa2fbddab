/**
 * The systems that the command line knows, each loaded when it is used: Ironkeel's own, those of a command line of
 * one's own, and modules. With its neighbours and the planted bugs the only place under src/ that names them.
 */
import { isAbsolute } from 'node:path';
import type { Simulation } from '../../checks/simulator/campaign/simulation.js';
import type { Steering } from '../../checks/simulator/steering.js';
import { checkedAlone } from '../../layers/checked-alone.js';
import { E } from '../../spec/prelude.js';
import type { Runner, System } from '../../system/define-system.js';
import { type Exports, importModule, isDeployed, isModulePath, packageFile, placeFrom } from '../../system/modules.js';
import { isService } from '../../system/service/api.js';
import { UsageError } from '../../system/tools/outcome.js';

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

/** The subjects of `ironkeel bench` that are short for a system. `bench judge` and `bench compare` measure these. */
export const benchSubjects: Readonly<Record<string, string>> = { rsm: 'ironrsm', kv: 'ironkv' };

/** Holds the modules of further systems, by name: so the threads and processes of a command know them too. */
const variable = 'IRONKEEL_SYSTEMS';

const further = (): Readonly<Record<string, string>> =>
  JSON.parse(process.env[variable] ?? '{}') as Readonly<Record<string, string>>;

/** Makes further systems known, by the modules that export them. */
export const addSystems = (systems: Readonly<Record<string, URL>>): void => {
  const added = Object.entries(systems).map(([name, { href }]) => [name, href]);
  process.env[variable] = JSON.stringify({ ...further(), ...Object.fromEntries(added) });
};

/** Whether `name` is one of Ironkeel's own systems. */
export const isBuiltIn = (name: string): boolean => Object.hasOwn(own, name);

/** Those that have a name. */
export const systemNames = (): readonly string[] => [...new Set([...Object.keys(own), ...Object.keys(further())])];

/** The module that `name` means, seen from `folder`; `undefined` where it means none. */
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

/** Whether it is what `defineSystem` gives. */
export const isSystem = (value: unknown): value is System =>
  typeof value === 'object' && value !== null && 'gatewayProblem' in value && 'explorations' in value;

/** The export that is meant: the one after `#`, `default`, or the only one that `is` what is looked for. */
const pick = <A>(exports: Exports, name: string | undefined, is: (value: unknown) => value is A): readonly A[] => {
  const named = exports[name ?? 'default'];
  if (is(named)) return [named];
  return name === undefined ? [...new Set(Object.values(exports).filter(is))] : [];
};

/**
 * What the module at the absolute path `module` exports, perhaps with `#` and a name, of those that are `what`. Throws
 * a `UsageError` where that is not one.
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

/** In the first release a system was a bare `SystemDefinition`, which lacks most of what commands need. */
const adviceFor = (exports: Exports): string => {
  if (isService(exports.default))
    return `it exports a service. Configure "system: ${serviceEngine}", and name this file as the "application"`;
  const isDefinition = (value: unknown): boolean =>
    typeof value === 'object' && value !== null && 'refinement' in value && 'createHost' in value;
  const [name] = Object.entries(exports).find(([, value]) => isDefinition(value)) ?? [];
  return name === undefined
    ? 'export the result of defineSystem'
    : `"${name}" is a SystemDefinition, which the command line cannot run. Export the result of defineSystem, and see "Migrate type parameters" in docs/first-release.md`;
};

/** The system in a module, or that of a Modular PlusCal spec. */
export const systemIn = async (module: string): Promise<System> => {
  if (isDeployed(module)) return (await import('./deployed.js')).deployedSystemIn(module);
  // The module will import the package. Its hooks double the time of every import, so this one comes before them.
  await import('../../index.js');
  return exportOf(module, isSystem, 'system', adviceFor);
};

/**
 * The system of that name, or in the module of that path or package, seen from `folder`; `undefined` where there is
 * none. Throws a `UsageError` where the module has none.
 */
export const loadSystem = async (name: string, folder?: string): Promise<System | undefined> => {
  if (Object.hasOwn(own, name)) return own[name]?.();
  const module = moduleOf(name, folder);
  return module === undefined ? undefined : systemIn(module);
};

/** The help of an argument that names any system. */
export const systemArgumentHelp = (): string =>
  `a module path such as ./system.ts, or one of: ${systemNames().join(', ')}`;

/** What the flag `--system` is for. */
export const systemHelp = 'module of the system that wrote the data, if it is not built in';

/** As `loadSystem`; a system that is not known is the operator's mistake. */
export const systemNamed = async (name: string): Promise<System> => {
  const system = await loadSystem(name);
  if (system !== undefined) return system;
  throw new UsageError(
    `There is no system "${name}": choose from ${systemNames().join(', ')}, or name a module such as ./system.ts.`,
  );
};

/**
 * The system that a file was written for, which names it `recorded`; where it has no name here, `--system` says in
 * which module it is. `what` are the first words of the sentence that says so.
 */
export const systemOf = async (recorded: string, module: string | undefined, what: string): Promise<System> => {
  const system = module === undefined ? await loadSystem(recorded) : await systemNamed(module);
  if (system === undefined)
    throw new UsageError(`${what} of the system "${recorded}", which is not built in. Pass its module with --system.`);
  if (system.name !== recorded)
    throw new UsageError(`${what} of the system "${recorded}", but ${module ?? recorded} is "${system.name}".`);
  return system;
};

/** A simulation by the words of a command line, also where threads of a campaign ask for one. */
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
      '--application applies only to a replication engine, and takes a module path such as ./application.ts.',
    );
  return system.simulation(runner, placeFrom(process.cwd(), application), steering);
};
