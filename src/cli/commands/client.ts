/** `ironkeel client`: one request to a cluster. The operations are those of the cluster's system. */
import type { Command } from 'commander';
import { E } from '../../spec/prelude.js';
import { askedOf, askForms } from '../../system/ask-words.js';
import type { System } from '../../system/define-system.js';
import { bytesOf, type ToolResult } from '../../system/tools/answer.js';
import { type ClientOperation, type ClientOperations, fitsArguments } from '../../system/tools/operations.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../system/tools/outcome.js';
import { storeOperations } from '../../system/tools/store.js';
import type { LoadedCluster } from '../cluster-config.js';
import { type ClientClusterFlags, keyFlag, loadAsClient } from '../own-key.js';
import { contextOf, printResult, toolsOf } from '../tool-context.js';

interface ClientFlags extends ClientClusterFlags {
  readonly timeout?: number;
  readonly absent?: boolean;
  readonly hex?: boolean;
  readonly json?: boolean;
}

const timeoutMsDefault = 5000;

/** One of a system's `asks` as an operation. */
const askOperation = (name: string, argumentNames: readonly string[]): ClientOperation => ({
  args: argumentNames,
  timeoutMs: 10_000,
  run: async ({ ask, args, timeoutMs }) => {
    const reply = await ask(args.length === 0 ? name : askedOf([name, ...args]), timeoutMs);
    if (E.isLeft(reply))
      return { exitCode: exitCodes.inconclusive, text: reply.left.message, fields: { ...reply.left } };
    const value = reply.right;
    if (typeof value !== 'object' || value === null) return { text: String(value ?? '(nil)'), fields: { value } };
    return { exitCode: exitCodes.usage, text: value.error };
  },
});

/** The operations of `system`, by name. */
export const operationsOf = async (system: System): Promise<ClientOperations> => {
  const { store, operations } = await toolsOf(system);
  const asks = Object.fromEntries(
    Object.entries(askForms(system)).map(([name, args]) => [name, askOperation(name, args)]),
  );
  return { ...asks, ...(store && storeOperations(store)), ...operations };
};

const syntaxOf = (name: string, { args = [], argsIfAbsent, hint }: ClientOperation): string => {
  const otherForm = argsIfAbsent === undefined ? '' : ` (with --absent: ${argsIfAbsent.join(' ')})`;
  return `${[name, ...args].join(' ')}${otherForm}${hint === undefined ? '' : `, ${hint}.`}`;
};

const runOperation = async (
  loaded: LoadedCluster,
  name: string,
  args: readonly string[],
  { timeout, absent = false, hex = false }: ClientFlags,
): Promise<ToolResult> => {
  const { config } = loaded;
  const operations = await operationsOf(loaded.system);
  const names = Object.keys(operations);
  if (names.length === 0) throw new UsageError(`The system ${config.system} has no client operations.`);
  const operation = names.includes(name) ? operations[name] : undefined;
  if (operation === undefined)
    throw new UsageError(`There is no operation "${name}": use one of ${names.join(', ')}, status.`);
  if (operation.application !== undefined && operation.application !== config.application)
    throw new UsageError(
      `The operation "${name}" requires the application ${operation.application}, but this cluster runs ${config.application}.`,
    );
  const withAbsent = names.filter((other) => operations[other]?.argsIfAbsent !== undefined);
  // Ignoring the flag could overwrite a key. Operations without a key have always accepted it.
  const hasKey = operation.args?.includes('KEY') === true;
  if (absent && hasKey && withAbsent.length > 0 && !withAbsent.includes(name))
    throw new UsageError(`--absent applies only to ${withAbsent.join(', ')}.`);
  if (!fitsArguments((absent ? operation.argsIfAbsent : undefined) ?? operation.args ?? [], args.length))
    throw new UsageError(`Wrong arguments for "${name}". Usage: ${syntaxOf(name, operation)}`);
  return operation.run({
    ...contextOf(loaded),
    args,
    bytes: (index) => bytesOf(args[index], hex),
    timeoutMs: timeout ?? operation.timeoutMs ?? timeoutMsDefault,
    hex,
    absent,
  });
};

/** Adds `client` to the command line. */
export const registerClient = (program: Command): void => {
  program
    .command('client')
    .description(
      'Send one request to a cluster. The operations depend on the system and its application. The built-in ones are: get KEY, set KEY VALUE, del KEY, cas KEY OLD NEW, incr KEY, keys [PREFIX], add KEY NUMBER, append KEY VALUE, swap KEY VALUE, size, increment, request TEXT, shard LO HI HOST, take-back HOST and status.',
    )
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option(...keyFlag)
    .option(
      '--timeout <ms>',
      'how long to retry before reporting the outcome as unknown (default: 5000 for most operations, 60000 for shard)',
      wholeFlag('--timeout', 1),
    )
    .option('--absent', 'with cas KEY NEW: store NEW only if KEY does not exist')
    .option('--hex', 'read and print keys and values in hexadecimal')
    .option('--json', 'print one JSON object as the last line')
    .argument('<operation>', "an operation of the cluster's system (an unknown name lists them), or status")
    .argument('[words...]', "the operation's arguments")
    .action(async (name: string, words: readonly string[], flags: ClientFlags) => {
      if (name === 'status') {
        if (words.length > 0) throw new UsageError('Wrong arguments for "status". Usage: status');
        const { runStatus, statusTimeoutMsDefault } = await import('./status.js');
        await runStatus({ ...flags, timeout: flags.timeout ?? statusTimeoutMsDefault });
        return;
      }
      const json = flags.json === true;
      const { exitCode, fields } = printResult(await runOperation(await loadAsClient(flags), name, words, flags), json);
      conclude({ command: 'client', exitCode, json, fields: { operation: name, ...fields } });
    });
};
