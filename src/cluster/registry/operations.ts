/** The operations of a system, for `ironkeel client` and for `connect`. */

import { existsSync } from 'node:fs';
import type { Result } from '../../checks/linearizability/index.js';
import { askedOf, askForms } from '../../define/clients/ask-words.js';
import type { System } from '../../define/define-system.js';
import type { RequestFailure, ToolResult } from '../../define/tools/answer.js';
import { type ClientOperation, type ClientOperations, fitsArguments } from '../../define/tools/operations.js';
import { storeOperations } from '../../define/tools/store.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { exitCodes, UsageError } from '../../platform/outcome.js';
import { decimalJsonOf } from '../../protocol/values/plain.js';
import { type AnyService, isRefusal, isService, type Refusal } from '../../services/api.js';
import { importModule, isModulePath } from '../../services/modules/modules.js';
import { E } from '../../spec/prelude.js';
import type { LoadedCluster } from './cluster-config.js';
import { toolsOf } from './tool-context.js';

/** Applies if neither the caller nor the operation sets a timeout. */
export const timeoutMsDefault = 5000;

const refusalText = ({ error, code, details }: Refusal): string => {
  if (code === undefined) return error;
  return details === undefined ? `${error} (${code})` : `${error} (${code}: ${decimalJsonOf(details)})`;
};

const showResult = (value: Result, failureIn?: System['failureIn']): ToolResult => {
  if (typeof value !== 'object' || value === null) return { text: String(value ?? '(nil)'), fields: { value } };
  const { error: message, ...coded }: Refusal = value;
  const failure: RequestFailure = failureIn?.(message) ?? { tag: 'Refused', known: 'executed', message, ...coded };
  return {
    exitCode: failure.known === 'unknown' ? exitCodes.inconclusive : exitCodes.usage,
    text: refusalText(value),
    failure,
  };
};

/** One of a system's `asks` as an operation. */
const askOperation = (system: System, name: string, argumentNames: readonly string[]): ClientOperation => ({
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
    return showResult(reply.right, system.failureIn);
  },
});

/** Whether the cluster's application is a module that this machine lacks. A client need not have it. */
export const lacksModule = ({ application = '' }: Pick<ClusterConfig, 'application'>): boolean =>
  isModulePath(application) && !existsSync(application.replace(/#.*/, ''));

/** The names of the operations that the cluster's application supports. */
export const offeredNames = (operations: ClientOperations, { application }: ClusterConfig): readonly string[] =>
  Object.keys(operations).filter((name) => [undefined, application].includes(operations[name]?.application));

/** The service that the cluster implements or replicates, if any. Throws a `UsageError`. */
export const serviceOf = async ({
  system,
  config: { application = '' },
}: LoadedCluster): Promise<AnyService | undefined> => {
  if (system.api !== undefined || !isModulePath(application) || lacksModule({ application })) return system.api;
  const [file = '', name = 'default'] = application.split('#');
  const loaded = await importModule(file);
  if (E.isLeft(loaded)) throw new UsageError(`${loaded.left}.`);
  const exported = loaded.right[name];
  return isService(exported) ? exported : undefined;
};

/** The requests of a service that is a cluster's application. The engine's operation `request` carries each. */
const applicationOperations = async (api: AnyService, request: ClientOperation): Promise<ClientOperations> => {
  const service = (await import('../../services/definition.js')).definitionOf(api);
  const { explainedRefusal, loggedLine } = await import('../../services/logged-request.js');
  const { encodeOperation, explainedOperation, keyProblem } = await import(
    '../../replication/shared/service-operations.js'
  );
  const { serviceFor } = await import('./client-check.js');
  const { language } = service;
  const operation = (name: string, args: readonly string[]): ClientOperation => ({
    args,
    isRead: service.requests.get(name)?.isRead === true,
    takesIdempotencyKey: true,
    run: async (context) => {
      const line = E.tryCatch(
        () => loggedLine(serviceFor(context.config, service), language.asWritten(askedOf([name, ...context.args]))),
        (error) => (error as Error).message,
      );
      if (E.isLeft(line)) throw new UsageError(`The arguments are not valid for ${api.name}: ${line.left}.`);
      const declared = service.requests.get(name);
      const { idempotencyKey } = context;
      const problem = idempotencyKey === undefined ? undefined : keyProblem(idempotencyKey);
      if (problem !== undefined) throw new UsageError(`The key is not valid: ${problem}.`);
      const key = declared?.isRead ? null : (idempotencyKey ?? null);
      const result = await request.run({
        ...context,
        args: [line.right],
        bytes: () => encodeOperation({ tag: 'call', key, caller: null, request: Buffer.from(line.right) }),
        hex: false,
        isRead: declared?.isRead === true && !declared.isTimed,
      });
      if (result.failure !== undefined) return result;
      const reply = language.resultIn(name, result.text ?? '');
      return showResult(
        isRefusal(reply)
          ? { ...reply, error: explainedOperation(explainedRefusal(service, line.right, reply.error)) }
          : reply,
      );
    },
  });
  return Object.fromEntries(Object.entries(language.askArguments).map(([name, args]) => [name, operation(name, args)]));
};

/** The operations of `system`, by name. `api` is the result of `serviceOf`. */
export const operationsOf = async (system: System, api?: AnyService): Promise<ClientOperations> => {
  const { store, operations } = await toolsOf(system);
  const asks = Object.fromEntries(
    Object.entries(askForms(system)).map(([name, args]) => [name, askOperation(system, name, args)]),
  );
  const request = system.applicationFiles ? operations?.request : undefined;
  const all =
    api && request
      ? { request, ...(await applicationOperations(api, request)) }
      : { ...asks, ...(store && storeOperations(store)), ...operations };
  return api ? (await import('./client-check.js')).withLayoutCheck(all, api, system) : all;
};

/**
 * The nodes drop what a key may not send, with the other operations in its request. This check gives the caller an
 * error instead of a timeout, and spares those operations. `request` carries any request, so only the nodes judge it.
 */
export const limitProblem = ({ keys }: ClusterConfig, name: string, isRead = false): string | undefined => {
  const limit = keys?.limits?.get(keys.own?.publicKey.toString('base64') ?? '');
  if (limit === undefined || name === 'status' || (name === 'request' && limit !== 'backup')) return undefined;
  if (typeof limit === 'string' ? limit === 'read' && isRead : limit.includes(name)) return undefined;
  const allowed =
    typeof limit === 'string' ? { read: 'read', backup: 'save backups' }[limit] : `call ${limit.join(', ')}`;
  return `NOPERM: this key may only ${allowed}. Use another key for "${name}".`;
};

/** A caller that passes a key relies on it, so it must not be ignored. */
export const assertTakesKey = ({ takesIdempotencyKey }: ClientOperation, key: string | undefined): void => {
  if (key !== undefined && takesIdempotencyKey !== true)
    throw new UsageError(
      'An idempotency key needs a request of a service that is the "application" of ironrsm or raft.',
    );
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
      `There is no operation "${name}": use one of ${[...new Set([...offeredNames(operations, config), 'status'])].join(', ')}.`,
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
  const forbidden = limitProblem(config, name, operation.isRead);
  if (forbidden !== undefined) throw new UsageError(forbidden);
  return operation;
};
