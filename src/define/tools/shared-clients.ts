/** Keeps the clients of a system's operations open between the calls of one `connect`. */

import { UsageError } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';
import { withClient } from './answer.js';
import type { OperationContext } from './operations.js';

interface Closable {
  close(): Promise<void>;
}

type Open<C> = (context: OperationContext) => Promise<E.Either<string, C>>;

interface Shared {
  readonly open: Open<Closable>;
  readonly timeoutMs: number;
  readonly opening: ReturnType<Open<Closable>>;
  calls: number;
}

/** A program that computes a timeout for each call would otherwise keep a socket for each. */
const clientsMax = 8;

const closeShared = async ({ opening }: Shared): Promise<void> => {
  // A failure to open was reported to the calls that needed the client.
  const [opened] = await Promise.allSettled([opening]);
  if (opened.status === 'fulfilled' && E.isRight(opened.value)) await opened.value.right.close();
};

/** One client for each `open` function and timeout. */
export class SharedClients {
  readonly #shared = new Set<Shared>();
  #isClosed = false;

  /** Runs `use` with the client, which the first call opens. */
  async use<C extends Closable, A>(
    context: OperationContext,
    open: Open<C>,
    use: (client: C) => Promise<A>,
  ): Promise<A> {
    if (this.#isClosed) throw new Error('the connection was closed');
    const { timeoutMs } = context;
    const known = [...this.#shared].find((one) => one.open === open && one.timeoutMs === timeoutMs);
    const shared = known ?? { open, timeoutMs, opening: open(context), calls: 0 };
    this.#shared.add(shared);
    shared.calls++;
    let isOpen = false;
    try {
      const opened = await shared.opening;
      if (E.isLeft(opened)) throw new UsageError(`The client cannot open a socket: ${opened.left}.`);
      isOpen = true;
      return await use(opened.right as C);
    } finally {
      const isSurplus = --shared.calls === 0 && this.#shared.size > clientsMax;
      if ((isSurplus || !isOpen) && this.#shared.delete(shared)) await closeShared(shared);
    }
  }

  /** Closes all clients, which fails their requests in flight. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const all = [...this.#shared];
    this.#shared.clear();
    await Promise.all(all.map(closeShared));
  }
}

const clientsBySocket = new WeakMap<OperationContext['socket'], SharedClients>();

/** From now on, operations whose context has this very `socket` object share their clients. The caller closes them. */
export const shareClients = (socket: OperationContext['socket']): SharedClients => {
  const clients = new SharedClients();
  clientsBySocket.set(socket, clients);
  return clients;
};

/** Whether the operation runs under `connect`. */
export const sharesClients = ({ socket }: OperationContext): boolean => clientsBySocket.has(socket);

/**
 * Runs `use` with a client from `open`. `ironkeel client` closes it afterwards. Under `connect`, all calls with the
 * same `open` function and timeout share one client, which must therefore allow concurrent requests.
 */
export const withSharedClient = <C extends Closable, A>(
  context: OperationContext,
  open: Open<C>,
  use: (client: C) => Promise<A>,
): Promise<A> => clientsBySocket.get(context.socket)?.use(context, open, use) ?? withClient(open(context), use);
