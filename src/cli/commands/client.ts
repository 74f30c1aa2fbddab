/** `ironkeel client`: one request to a cluster. The operations are those of the cluster's system. */

import type { Command } from 'commander';
import type { LoadedCluster } from '../../cluster/registry/cluster-config.js';
import {
  assertTakesKey,
  chosenOperation,
  lacksModule,
  offeredNames,
  operationsOf,
  serviceOf,
  timeoutMsDefault,
} from '../../cluster/registry/operations.js';
import { contextOf } from '../../cluster/registry/tool-context.js';
import { bytesOf, type ToolResult } from '../../define/tools/answer.js';
import { conclude, UsageError } from '../../platform/outcome.js';
import { type ClientClusterFlags, keyFlag, loadAsClient } from '../client-flags.js';
import { timeoutFlag } from '../duration-flag.js';
import { printResult } from '../output/tool-result.js';

interface ClientFlags extends ClientClusterFlags {
  readonly timeout?: number;
  readonly absent?: boolean;
  readonly hex?: boolean;
  readonly idempotencyKey?: string;
  readonly json?: boolean;
}

/** Runs one operation on the words of the command line. Throws a `UsageError`. */
export const runOperation = async (
  loaded: LoadedCluster,
  name: string,
  args: readonly string[],
  {
    timeout,
    absent = false,
    hex = false,
    idempotencyKey,
  }: Pick<ClientFlags, 'timeout' | 'absent' | 'hex' | 'idempotencyKey'>,
): Promise<ToolResult> => {
  // Raw bytes need no declaration, so this operation works even if the application's module cannot be loaded here.
  const api = name === 'request' ? undefined : await serviceOf(loaded);
  const { config } = loaded;
  const operations = await operationsOf(loaded.system, api);
  if (lacksModule(config) && !offeredNames(operations, config).includes(name))
    throw await (await import('../../cluster/registry/missing-module.js')).missingModuleError(config, name, timeout);
  const operation = chosenOperation(operations, config, name, args.length, absent);
  assertTakesKey(operation, idempotencyKey);
  return operation.run({
    ...contextOf(loaded),
    args,
    bytes: (index) => bytesOf(args[index], hex),
    timeoutMs: timeout ?? operation.timeoutMs ?? timeoutMsDefault,
    hex,
    absent,
    idempotencyKey,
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
      timeoutFlag,
    )
    .option('--absent', 'with cas KEY NEW: store NEW only if KEY does not exist')
    .option('--idempotency-key <text>', "execute a service's write once, however often it is sent with this text")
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
