/** `ironkeel parameter`: lists and changes the cluster-wide parameters of a running cluster. */

import type { Command } from 'commander';
import type { LoadedCluster } from '../../cluster/registry/cluster-config.js';
import { assertAdministratorKey } from '../../define/tools/refused-key.js';
import { table } from '../../define/tools/table.js';
import { conclude, type ExitCode, exitCodes, UsageError } from '../../platform/outcome.js';
import { isRolledOut, parameterMistakes } from '../../spec/constants.js';
import { loadAsClient } from '../client-flags.js';
import {
  type AdminFlags,
  type Membership,
  readMembership,
  reportPending,
  submitChange,
  withAdminFlags,
} from './admin.js';

interface Agreed extends LoadedCluster, Membership {
  readonly now: Readonly<Record<string, number>>;
}

const ask = async (loaded: LoadedCluster, flags: AdminFlags): Promise<Agreed> => {
  const { config, system } = loaded;
  const office = await system.members?.();
  const mayChange = Object.values(system.parameters).some(([, , , , whose]) => whose === 'changes');
  if (office === undefined || !mayChange)
    throw new UsageError(`The system ${system.name} has no parameters that can change at run time.`);
  const unreachable = (why: string): UsageError => new UsageError(`Cannot read the parameters: ${why}.`);
  const { told } = await readMembership({ config, office }, flags, unreachable);
  return { ...loaded, office, told, now: told.parameters ?? {} };
};

/** A parameter's initial value: the configured one, or else its default. */
const inFile = ({ config, system }: LoadedCluster, name: string): number | undefined =>
  config.parameters[name] ?? system.parameters[name]?.[0];

const show = (agreed: Agreed, flags: AdminFlags, exitCode: ExitCode = exitCodes.ok): void => {
  const { now, told } = agreed;
  const rows = Object.entries(now).map(([name, value]) => ({ name, value, inFile: inFile(agreed, name) ?? value }));
  const json = flags.json === true;
  const lines = rows.map((row) => [row.name, String(row.value), String(row.inFile)]);
  if (!json) process.stdout.write(table(['parameter', 'current', 'configured'], lines));
  const { configuration } = told;
  conclude({ command: 'parameter', exitCode, json, fields: { configuration, parameters: rows } });
};

/** Parses a new value before any node is contacted. Throws a `UsageError` if it is invalid or cannot be set. */
const valueFor = ({ system }: LoadedCluster, name: string, text: string): number => {
  const value = /^\d+$/.test(text) ? Number(text) : text;
  if (isRolledOut(system.parameters[name]))
    throw new UsageError(
      `Nothing was changed: set ${name} in every node's configuration file, and restart the nodes one at a time.`,
    );
  const mistakes = parameterMistakes(system.parameters, { [name]: value });
  if (mistakes.length > 0) throw new UsageError(...mistakes.map((mistake) => `Nothing was changed: ${mistake}.`));
  const whose = system.parameters[name]?.[4];
  if (whose === 'own')
    throw new UsageError(
      `Nothing was changed: ${name} is a node-local parameter. Edit it in that node's configuration file, and restart the node.`,
    );
  if (whose === undefined)
    throw new UsageError(
      `Nothing was changed: ${name} is fixed when a cluster is created. To change it, restore snapshots of this cluster into a new one.`,
    );
  return value as number;
};

const set = async (name: string, text: string, flags: AdminFlags): Promise<void> => {
  const loaded = await loadAsClient(flags);
  const value = valueFor(loaded, name, text);
  const agreed = await ask(loaded, flags);
  const { config, now } = agreed;
  if (now[name] === value) throw new UsageError(`${name} is already ${value}.`);
  await assertAdministratorKey(config, flags);
  const change = { add: null, remove: null, parameters: { [name]: value } };
  const { told, pending } = await submitChange(agreed, change, flags.timeout);
  show({ ...agreed, told, now: told.parameters ?? now }, flags, reportPending(flags, pending));
};

/** Adds `parameter` to the command line. */
export const registerParameter = (program: Command): void => {
  const parameter = program
    .command('parameter')
    .description('List and change the cluster-wide parameters of a running cluster.');
  withAdminFlags(
    parameter
      .command('list')
      .description(
        'List the parameters that can change at run time. Shows each current value next to the value in the configuration file.',
      ),
  ).action(async (flags: AdminFlags) => show(await ask(await loadAsClient(flags), flags), flags));
  withAdminFlags(
    parameter
      .command('set')
      .description('Change a parameter on all nodes atomically.')
      .argument('<name>', 'parameter name')
      .argument('<value>', 'new value, a whole number'),
  ).action(set);
};
