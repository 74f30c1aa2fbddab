/** `ironkeel client`: one request to a cluster. */
import type { Command } from 'commander';
import { askKv } from '../../../systems/ironkv/tools/client.js';
import { askRsm } from '../../../systems/ironrsm/tools/client.js';
import { E } from '../../spec/prelude.js';
import { type Answer, type ClientFlags, fine, type Words } from '../../system/tools/answer.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../system/tools/outcome.js';
import type { LoadedCluster } from '../cluster-config.js';
import { keyFlag, loadAsClient } from '../own-key.js';
import { runStatus, statusTimeoutMsDefault } from './status.js';

/** After which a request without an answer is given up. */
const askTimeoutMsDefault = 10_000;

const askers = { ironrsm: askRsm, ironkv: askKv } as const;

/** One request to a system whose clients have no sessions. */
const askWithoutSession = async (
  { config, system }: LoadedCluster,
  name: string,
  words: Words,
  { timeout = askTimeoutMsDefault }: ClientFlags,
): Promise<Answer> => {
  if (system.ask === undefined) throw new UsageError(`A cluster of ${config.system} takes no clients.`);
  if (words.length > 0) throw new UsageError(`The operation "${name}" is written: ${name}`);
  const asked = await system.ask(config, name, timeout);
  if (E.isLeft(asked)) throw new UsageError(`${asked.left}.`);
  const told = asked.right;
  if (E.isLeft(told)) return { exitCode: exitCodes.inconclusive, text: told.left.message, fields: { ...told.left } };
  const value = told.right;
  if (typeof value !== 'object' || value === null) return fine({ text: String(value ?? '(nil)'), fields: { value } });
  return { exitCode: exitCodes.usage, text: value.error, fields: { error: value.error } };
};

/** Adds `client` to the command line. */
export const registerClient = (program: Command): void => {
  program
    .command('client')
    .description(
      'send one request: get KEY | set KEY VALUE | del KEY | cas KEY OLD NEW | incr KEY | add KEY NUMBER | append KEY VALUE | swap KEY VALUE | size | increment | shard LO HI HOST | status',
    )
    .requiredOption('--config <file>', "the cluster's YAML file")
    .option(...keyFlag)
    .option(
      '--timeout <ms>',
      'how long to ask before the outcome is reported as unknown (shard: 60000 unless told)',
      wholeFlag('--timeout', 1),
    )
    .option('--absent', 'cas KEY NEW: store NEW only if KEY holds nothing')
    .option('--hex', 'keys and values are written in hexadecimal, and the value got is shown so')
    .option('--json', 'print one JSON object as the last line')
    .argument(
      '<operation>',
      'get, set, del, cas, incr; add, append, swap, size (ironrsm); increment (the counter); shard (ironkv); status, as the command status',
    )
    .argument('[words...]', "the operation's key and values")
    .action(async (name: string, words: Words, flags: ClientFlags) => {
      if (name === 'status') {
        if (words.length > 0) throw new UsageError('The operation "status" is written: status');
        await runStatus({ ...flags, timeout: flags.timeout ?? statusTimeoutMsDefault });
        return;
      }
      const loaded = await loadAsClient(flags);
      const { system } = loaded.config;
      const answer = Object.hasOwn(askers, system)
        ? await askers[system as keyof typeof askers](loaded.config, name, words, flags)
        : await askWithoutSession(loaded, name, words, flags);
      const { exitCode, text, fields } = answer;
      if (exitCode === exitCodes.usage) throw new UsageError(text);
      const json = flags.json === true;
      if (exitCode !== exitCodes.ok) process.stderr.write(`ironkeel: ${text}\n`);
      else if (!json) process.stdout.write(`${text}\n`);
      conclude({ command: 'client', exitCode, json, fields: { operation: name, ...fields } });
    });
};
