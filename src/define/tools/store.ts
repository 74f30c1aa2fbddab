/** One interface for every key-value system, and the `client` operations that follow from it. */
import type { E } from '../../spec/prelude.js';
import {
  type FailureExitCodes,
  type RequestFailure,
  showBytes,
  showKeys,
  showValue,
  type ToolResult,
  toolResultOf,
} from './answer.js';
import type { ToolContext } from './context.js';
import type { ClientOperation, ClientOperations, OperationContext } from './operations.js';
import { withSharedClient } from './shared-clients.js';

/** A client of a store that maps byte strings to byte strings. */
export interface StoreClient {
  get(key: Uint8Array): Promise<E.Either<RequestFailure, Uint8Array | null>>;
  set(key: Uint8Array, value: Uint8Array): Promise<E.Either<RequestFailure, unknown>>;
  /** Resolves to whether the key existed. */
  delete(key: Uint8Array): Promise<E.Either<RequestFailure, boolean>>;
  /** Resolves to whether the key held `old` (`null`: no value) and was changed. */
  compareAndSet(key: Uint8Array, old: Uint8Array | null, value: Uint8Array): Promise<E.Either<RequestFailure, boolean>>;
  /** Adds one to a decimal integer, and resolves to the sum. */
  increment(key: Uint8Array): Promise<E.Either<RequestFailure, number>>;
  close(): Promise<void>;
}

/** A system's key-value store. It provides `client get|set|del|cas|incr`, `maelstrom` and a default `bench` load. */
export interface StoreTool {
  /** The application that makes the system a store, if the system has applications. */
  readonly application?: string;
  /** Opens a client whose requests give up after `timeoutMs`. `Left`: the reason, as one sentence. */
  open(context: ToolContext, timeoutMs: number): Promise<E.Either<string, StoreClient>>;
  /**
   * Provides `client keys`: every key that begins with `prefix` and exists throughout the call, once, in any order.
   * `timeoutMs` applies to each request.
   */
  listKeys?(
    context: ToolContext,
    prefix: Uint8Array,
    timeoutMs: number,
  ): Promise<E.Either<RequestFailure, readonly Uint8Array[]>>;
  /** Exit codes for the store's own failures; see `toolResultOf`. */
  readonly exitCodes?: FailureExitCodes;
}

/** The operations get, set, del, cas, incr and keys of `tool`. */
export const storeOperations = (tool: StoreTool): ClientOperations => {
  const open = (context: OperationContext): ReturnType<StoreTool['open']> => tool.open(context, context.timeoutMs);
  const operation = <A>(
    args: readonly string[],
    request: (store: StoreClient, words: Words, context: OperationContext) => Promise<E.Either<RequestFailure, A>>,
    show: (value: A, hex: boolean) => ToolResult,
  ): ClientOperation => ({
    args,
    application: tool.application,
    run: (context) => {
      const words: Words = [context.bytes(0), context.bytes(1), context.bytes(2)];
      return withSharedClient(context, open, async (store) =>
        toolResultOf(await request(store, words, context), (value) => show(value, context.hex), tool.exitCodes),
      );
    },
  });
  const listKeys = tool.listKeys?.bind(tool);
  const keys: ClientOperation | undefined = listKeys && {
    args: ['[PREFIX]'],
    isRead: true,
    application: tool.application,
    run: async (context) => {
      const found = await listKeys(context, context.bytes(0), context.timeoutMs);
      return toolResultOf(found, (list) => showKeys(list, context.hex), tool.exitCodes);
    },
  };
  return {
    get: { ...operation(['KEY'], (store, [key]) => store.get(key), showBytes), isRead: true },
    set: operation(
      ['KEY', 'VALUE'],
      (store, [key, value]) => store.set(key, value),
      () => ({ text: 'OK' }),
    ),
    del: operation(['KEY'], (store, [key]) => store.delete(key), showValue),
    cas: {
      ...operation(
        ['KEY', 'OLD', 'NEW'],
        (store, [key, first, second], { absent }) =>
          absent ? store.compareAndSet(key, null, first) : store.compareAndSet(key, first, second),
        showValue,
      ),
      argsIfAbsent: ['KEY', 'NEW'],
    },
    incr: operation(['KEY'], (store, [key]) => store.increment(key), showValue),
    ...(keys && { keys }),
  };
};

/** The arguments as bytes; an argument that the operation does not have is empty. */
type Words = readonly [Uint8Array, Uint8Array, Uint8Array];
