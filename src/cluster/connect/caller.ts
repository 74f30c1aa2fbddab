/** Runs the operations of `ironkeel client` for a program, on clients that stay open. */
import { isUtf8 } from 'node:buffer';
import { badArgument, closedError, timeoutProblem } from '../../client/failure.js';
import type { TypedSystem } from '../../define/define-system.js';
import type { RequestFailure } from '../../define/tools/answer.js';
import type { ToolContext } from '../../define/tools/context.js';
import type { ClientOperation, ClientOperations, OperationContext } from '../../define/tools/operations.js';
import { type SharedClients, shareClients } from '../../define/tools/shared-clients.js';
import { codecOf } from '../../network/codec/message-codec.js';
import { UsageError } from '../../platform/outcome.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import type { LoadedCluster } from '../registry/cluster-config.js';
import { assertTakesKey, chosenOperation, timeoutMsDefault } from '../registry/operations.js';
import { contextOf } from '../registry/tool-context.js';
import { AskingPool } from './asking-pool.js';
import { CallError } from './call-error.js';
import type { CallOptions } from './connection.js';
import { outcomeOf, wordOf } from './values.js';

type Pool = Pick<AskingPool<unknown>, 'ask' | 'close'>;

const poolOf = ({ config, system }: LoadedCluster): Pool | undefined => {
  const { parts } = system as Partial<TypedSystem<ActionTypes & SystemTypes>>;
  if (parts?.clients === undefined) return undefined;
  const constants = parts.constants(config);
  if (E.isLeft(constants)) throw new UsageError(...constants.left);
  return new AskingPool(config, codecOf(parts.schema), parts.clients(constants.right));
};

/** The position at which `null` stands for `--absent`, such as that of OLD in `cas KEY OLD NEW`; otherwise -1. */
const absentIndexOf = ({ args = [], argsIfAbsent = args }: Partial<ClientOperation> = {}): number =>
  args.findIndex((name) => !argsIfAbsent.includes(name));

/** The sockets' `problems` with keys and host names explain a timeout. */
export const explainedError = (failure: RequestFailure, problems: ReadonlySet<string>): CallError => {
  const { tag, known = 'unknown', message } = failure;
  return new CallError({ ...failure, known, message: tag === 'Timeout' ? [message, ...problems].join('; ') : message });
};

/** The calls of one connection. */
export class Caller {
  readonly #operations: ClientOperations;
  readonly #context: ToolContext;
  readonly #pool: Pool | undefined;
  readonly #clients: SharedClients;
  readonly #problems: Set<string>;
  #closing: Promise<unknown> | undefined;

  /** The sockets report `problems` with keys and host names, which explain a timeout. */
  constructor(loaded: LoadedCluster, operations: ClientOperations, problems: Set<string>) {
    this.#operations = operations;
    this.#context = contextOf(loaded);
    this.#pool = poolOf(loaded);
    this.#clients = shareClients(this.#context.socket);
    this.#problems = problems;
  }

  /** Runs one operation. The promise never rejects. */
  async call(name: string, args: readonly unknown[], settings: CallOptions): Promise<E.Either<CallError, unknown>> {
    if (this.#closing !== undefined) return E.left(new CallError(closedError(false)));
    let stage: 'preparing' | 'running' | 'sent' = 'preparing';
    try {
      const [operation, context] = this.#prepare(name, args, settings, () => {
        stage = 'sent';
      });
      stage = 'running';
      const outcome = outcomeOf(await operation.run(context), settings.bytes === true);
      if (E.isRight(outcome)) {
        this.#problems.clear();
        return outcome;
      }
      return E.left(explainedError(outcome.left, this.#problems));
    } catch (cause) {
      const message = (cause instanceof Error ? cause.message : String(cause)).replace(/\.$/, '');
      const isRefused = stage === 'preparing' || (stage === 'running' && cause instanceof UsageError);
      if (isRefused) return E.left(new CallError(badArgument(message)));
      return E.left(new CallError({ tag: 'Failed', known: 'unknown', message }, { cause }));
    }
  }

  /** Fails the calls in flight, and closes the sockets. */
  async close(): Promise<void> {
    this.#closing ??= Promise.all([this.#pool?.close(), this.#clients.close()]);
    await this.#closing;
  }

  #prepare(
    name: string,
    given: readonly unknown[],
    settings: CallOptions,
    onSend: () => void,
  ): readonly [ClientOperation, OperationContext] {
    const absentIndex = absentIndexOf(this.#operations[name]);
    const absent = given[absentIndex] === null;
    const args = absent ? given.toSpliced(absentIndex, 1) : given;
    const operation = chosenOperation(this.#operations, this.#context.config, name, args.length, absent);
    const { idempotencyKey } = settings;
    assertTakesKey(operation, idempotencyKey);
    const timeoutMs = settings.timeoutMs ?? operation.timeoutMs ?? timeoutMsDefault;
    const problem = timeoutProblem(timeoutMs);
    if (problem !== undefined) throw new UsageError(problem);
    const words = args.map(wordOf);
    // The caller may reuse its buffers while the request is still being retried.
    const copies = args.map((arg) => (arg instanceof Uint8Array ? Buffer.from(arg) : undefined));
    const binary = new Set(copies.flatMap((copy, index) => (copy === undefined || isUtf8(copy) ? [] : [index])));
    const bytes = (index: number): Uint8Array => {
      if (args[index] === null) throw new UsageError(`"${name}" takes a string or bytes, but an argument is null.`);
      binary.delete(index);
      return copies[index] ?? Buffer.from(words[index] ?? '');
    };
    const ask: ToolContext['ask'] = (request, limitMs) => {
      if (binary.size > 0) throw new UsageError(`"${name}" takes text, but an argument is not valid UTF-8.`);
      onSend();
      return (this.#pool ?? this.#context).ask(request, limitMs);
    };
    return [operation, { ...this.#context, ask, args: words, bytes, timeoutMs, hex: false, absent, idempotencyKey }];
  }
}
