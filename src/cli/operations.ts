/** The operations of a system, for `ironkeel client` and for `connect`. */
import { E } from '../spec/prelude.js';
import { askedOf, askForms } from '../system/ask-words.js';
import type { ClusterConfig } from '../system/cluster-file/cluster-file.js';
import type { System } from '../system/define-system.js';
import type { RequestFailure } from '../system/tools/answer.js';
import { type ClientOperation, type ClientOperations, fitsArguments } from '../system/tools/operations.js';
import { exitCodes, UsageError } from '../system/tools/outcome.js';
import { storeOperations } from '../system/tools/store.js';
import { toolsOf } from './tool-context.js';

/** The timeout of an operation that has none of its own. */
export const timeoutMsDefault = 5000;

/** An error that the system itself replied with. A PlusCal node marks the requests that its spec never saw. */
const refusalOf = (message: string): RequestFailure =>
  message.startsWith('BAD_REQUEST: ')
    ? { tag: 'BadArgument', known: 'not executed', message }
    : { tag: 'Refused', known: 'executed', message };

/** One of a system's `asks` as an operation. */
const askOperation = (name: string, argumentNames: readonly string[]): ClientOperation => ({
  args: argumentNames,
  timeoutMs: 10_000,
  run: async ({ ask, args, timeoutMs }) => {
    const reply = await ask(args.length === 0 ? name : askedOf([name, ...args]), timeoutMs);
    if (E.isLeft(reply))
      return {
        exitCode: exitCodes.inconclusive,
        text: reply.left.message,
        fields: { ...reply.left },
        failure: { tag: 'Failed', ...reply.left },
      };
    const value = reply.right;
    if (typeof value !== 'object' || value === null) return { text: String(value ?? '(nil)'), fields: { value } };
    return {
      exitCode: exitCodes.usage,
      text: value.error,
      failure: refusalOf(value.error),
    };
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

/** The operation `name`, if the cluster offers it with this many arguments. Otherwise throws a `UsageError`. */
export const chosenOperation = (
  operations: ClientOperations,
  config: ClusterConfig,
  name: string,
  argumentCount: number,
  absent: boolean,
): ClientOperation => {
  const names = Object.keys(operations);
  if (names.length === 0) throw new UsageError(`The system ${config.system} has no client operations.`);
  const operation = names.includes(name) ? operations[name] : undefined;
  if (operation === undefined)
    throw new UsageError(
      `There is no operation "${name}": use one of ${[...new Set([...names, 'status'])].join(', ')}.`,
    );
  if (operation.application !== undefined && operation.application !== config.application)
    throw new UsageError(
      `The operation "${name}" requires the application ${operation.application}, but this cluster runs ${config.application}.`,
    );
  const withAbsent = names.filter((other) => operations[other]?.argsIfAbsent !== undefined);
  // Ignoring the flag could overwrite a key. Operations without a key have always accepted it.
  const hasKey = operation.args?.includes('KEY') === true;
  if (absent && hasKey && withAbsent.length > 0 && !withAbsent.includes(name))
    throw new UsageError(`--absent applies only to ${withAbsent.join(', ')}.`);
  if (!fitsArguments((absent ? operation.argsIfAbsent : undefined) ?? operation.args ?? [], argumentCount))
    throw new UsageError(`Wrong arguments for "${name}". Usage: ${syntaxOf(name, operation)}`);
  return operation;
};
