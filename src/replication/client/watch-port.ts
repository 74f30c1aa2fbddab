/** The socket of a connection's watches. */
import { randomInt } from 'node:crypto';
import { renewalMs } from '../../services/watch/messages.js';
import { WatchClient } from '../../services/watch/watch-client.js';
import { E } from '../../spec/prelude.js';
import { RsmClient } from './client.js';
import { type ClientOptions, ClientPort, membersMs, openClientTransport } from './port.js';

/** A client for watches, and the client that reads the watched values. They share one socket. */
export interface WatchPort {
  readonly watches: WatchClient;
  readonly reader: RsmClient;
  /** Whether a replica refuses this client's key, as it does after its revocation. */
  isRefused(): boolean;
  close(): Promise<void>;
}

class MemberPort extends ClientPort {
  readonly replicas = (): ClientOptions['replicas'] => this.core.replicas;
}

/** Opens the socket and starts renewing watches. Returns `Left` with the reason on failure. */
export const openWatchPort = async (options: ClientOptions): Promise<E.Either<string, WatchPort>> => {
  const opened = await openClientTransport(options);
  if (E.isLeft(opened)) return opened;
  const transport = opened.right;
  // Poll the membership, so that an idle watcher learns of a new member before it becomes the leader.
  const port = new MemberPort(transport, { ...options, lookMs: membersMs });
  const reader = new RsmClient(port, options.requestBytesMax);
  const watches = new WatchClient({
    firstId: randomInt(2 ** 47),
    replicas: port.replicas,
    send: (target, bytes) => transport.sendAside(target, bytes),
  });
  transport.onAside((source, bytes) => watches.receive(source, bytes));
  const timer = setInterval(() => watches.renew(), renewalMs);
  return E.right({
    watches,
    reader,
    isRefused: () => port.replicas().some((replica) => transport.isRefusedBy(replica)),
    close: () => {
      clearInterval(timer);
      return reader.close();
    },
  });
};
