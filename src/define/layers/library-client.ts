/** Connects a client's core to a judged library, as `SessionPort` and `TimedClient` connect one to a socket. */
import { type Closed, closedError } from '../../client/failure.js';
import type { ClientEffects, ClientMachine } from '../../client/session-port.js';
import { TimedClient } from '../../client/timed-client.js';
import { monotonicNowMs } from '../../host/real-time.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { TypedSystem } from '../define-system.js';
import { type Library, openLibrary } from './library.js';

interface Stopped {
  readonly tag: 'Violation';
  readonly known: 'unknown';
  readonly message: string;
}

/** A core on its library. `A` are its requests, `F` its failures and `R` its results. */
export interface LibraryClient<A, F, R> {
  readonly library: Pick<Library<never>, 'me' | 'stepsChecked'>;
  /** Whether the client was closed, or the library has stopped. No request is sent after that. */
  readonly stopped: boolean;
  /** Fails with `Violation` if the library has stopped by itself. */
  ask(asked: A, timeoutMs: number): Promise<E.Either<F | Closed | Stopped, R>>;
  /** Fails the open requests and closes the library. May be called again. */
  close(): Promise<void>;
}

/** Opens the library of `system`, and runs the result of `coreOf` on it. `Left`: why it cannot, in one sentence. */
export const openLibraryClient = async <T extends ActionTypes & SystemTypes, A, F, R>(
  system: TypedSystem<T>,
  config: ClusterConfig,
  coreOf: (effects: ClientEffects<T['message'], E.Either<F, R>>, library: EndPoint) => ClientMachine<T['message'], A>,
): Promise<E.Either<string, LibraryClient<A, F, R>>> => {
  let violation: Stopped | undefined;
  let running: ClientMachine<T['message'], A> | undefined;
  let onSettled: (id: number, outcome: E.Either<F | Stopped, R>) => void;
  let onWake: (() => void) | undefined;
  const opened: E.Either<string, Library<T['message']>> = await openLibrary(system, config, {
    onMessage: (message) => {
      running?.onPacket(library.me, message, monotonicNowMs());
      onWake?.();
    },
    onViolation: ({ code, rule }) => {
      const message = `VIOLATION: the library stopped after ${code} (${rule}); open a new client`;
      violation = { tag: 'Violation', known: 'unknown', message };
      running?.close();
    },
  });
  if (E.isLeft(opened)) return opened;
  const library = opened.right;
  const flush = (): void => {
    running?.flush?.(monotonicNowMs());
    onWake?.();
  };
  const effects: ClientEffects<T['message'], E.Either<F, R>> = {
    send: (_, message) => library.send(message),
    settled: (id, outcome) => onSettled(id, violation === undefined ? outcome : E.left(violation)),
    defer: () => setImmediate(flush),
  };
  const core = coreOf(effects, library.me);
  running = core;
  const timed = new TimedClient<A, E.Either<F | Stopped, R>>({
    get wakeAtMs() {
      return core.wakeAtMs;
    },
    request: (asked, timeoutMs) => core.request(monotonicNowMs(), asked, timeoutMs),
    onTime: () => core.onTime(monotonicNowMs()),
    onSettled: (callback) => (onSettled = callback),
    onWake: (callback) => (onWake = callback),
    close: async () => void core.close(),
  });
  const isStopped = (): boolean => timed.closed || violation !== undefined;
  return E.right({
    library,
    get stopped() {
      return isStopped();
    },
    ask: (asked, timeoutMs) =>
      new Promise((settle) =>
        isStopped() ? settle(E.left(violation ?? closedError(false))) : timed.ask(asked, timeoutMs, settle),
      ),
    close: async () => {
      await timed.close();
      await library.close();
    },
  });
};
