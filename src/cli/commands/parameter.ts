/** `ironkeel parameter`: changes what the nodes of a cluster agree on, while it runs. */
import type { Command } from 'commander';
import { parameterMistakes } from '../../spec/constants.js';
import { E } from '../../spec/prelude.js';
import type { MemberOffice, MembersTold } from '../../system/member-office.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../system/tools/outcome.js';
import { table } from '../../system/tools/table.js';
import type { LoadedCluster } from '../cluster-config.js';
import { keyFlag, loadAsClient } from '../own-key.js';
import { assertAdministratorKey, assertClientKey } from '../refused-key.js';

interface ParameterFlags {
  readonly config: string;
  readonly key?: string;
  readonly timeout: number;
  readonly json?: boolean;
}

/** How long nodes may take to say what they agreed on. */
const answerTimeoutMs = 1000;

interface Agreed extends LoadedCluster {
  readonly office: MemberOffice;
  readonly told: MembersTold;
  readonly now: Readonly<Record<string, number>>;
}

const ask = async (loaded: LoadedCluster, flags: ParameterFlags): Promise<Agreed> => {
  const { config, system } = loaded;
  const office = await system.members?.();
  const mayChange = Object.values(system.parameters).some(([, , , , whose]) => whose === 'changes');
  if (office === undefined || !mayChange)
    throw new UsageError(`The system ${system.name} has no parameters that can change at run time.`);
  const told = await office.ask(config, answerTimeoutMs);
  if (E.isRight(told)) return { ...loaded, office, told: told.right, now: told.right.parameters ?? {} };
  await assertClientKey(config, flags);
  throw new UsageError(`Cannot read the parameters: ${told.left}.`);
};

/** With what the cluster began, as its file has it. */
const inFile = ({ config, system }: LoadedCluster, name: string): number | undefined =>
  config.parameters[name] ?? system.parameters[name]?.[0];

const show = (agreed: Agreed, flags: ParameterFlags, exitCode: 0 | 4 = exitCodes.ok): void => {
  const { now, told } = agreed;
  const rows = Object.entries(now).map(([name, value]) => ({ name, value, inFile: inFile(agreed, name) ?? value }));
  const json = flags.json === true;
  const lines = rows.map((row) => [row.name, String(row.value), String(row.inFile)]);
  if (!json) process.stdout.write(table(['parameter', 'current', 'configured'], lines));
  const { configuration } = told;
  conclude({ command: 'parameter', exitCode, json, fields: { configuration, parameters: rows } });
};

/** The value that `text` is for the parameter; every reason against it is a `UsageError`, before anybody is asked. */
const valueFor = ({ system }: LoadedCluster, name: string, text: string): number => {
  const value = /^\d+$/.test(text) ? Number(text) : text;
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

const set = async (name: string, text: string, flags: ParameterFlags): Promise<void> => {
  const loaded = await loadAsClient(flags);
  const value = valueFor(loaded, name, text);
  const agreed = await ask(loaded, flags);
  const { office, config, told, now } = agreed;
  if (now[name] === value) throw new UsageError(`${name} is already ${value}.`);
  await assertAdministratorKey(config, flags);
  const change = { add: null, remove: null, parameters: { [name]: value } };
  const ended = await office.order(config, told, change, flags.timeout);
  if (E.isLeft(ended)) throw new UsageError(`Nothing was changed: ${ended.left}.`);
  const { told: after, late, rest = 'it continues in the background' } = ended.right;
  if (late) process.stderr.write(`ironkeel: the change was not confirmed within ${flags.timeout} ms: ${rest}.\n`);
  show({ ...agreed, told: after, now: after.parameters ?? now }, flags, late ? exitCodes.inconclusive : exitCodes.ok);
};

const withFlags = (command: Command): Command =>
  command
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option(...keyFlag)
    .option('--timeout <ms>', 'how long to wait for a change to complete', wholeFlag('--timeout', 1), 60_000)
    .option('--json', 'print one JSON object as the last line');

/** Adds `parameter` to the command line. */
export const registerParameter = (program: Command): void => {
  const parameter = program
    .command('parameter')
    .description('List and change the cluster-wide parameters of a running cluster.');
  withFlags(
    parameter
      .command('list')
      .description(
        'List the parameters that can change at run time. Shows each current value next to the value in the configuration file.',
      ),
  ).action(async (flags: ParameterFlags) => show(await ask(await loadAsClient(flags), flags), flags));
  withFlags(
    parameter
      .command('set')
      .description('Change a parameter on all nodes atomically.')
      .argument('<name>', 'parameter name')
      .argument('<value>', 'new value, a whole number'),
  ).action(set);
};
