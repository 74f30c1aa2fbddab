/** Checks a cluster's ports before its nodes start, so that the error can name the flag that changes them. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '../../platform/outcome.js';
import { joinAddress } from '../../spec/endpoint.js';

export interface NeededPort {
  readonly protocol: 'UDP' | 'TCP';
  readonly host: string;
  readonly port: number;
  /** Such as `node a`. */
  readonly user: string;
  readonly flag: string;
}

const retryMs = 100;

/** The code of the error that binding gives, if any. */
const bindError = async ({ protocol, host, port }: NeededPort): Promise<string | undefined> => {
  const socket =
    protocol === 'TCP'
      ? createServer().listen(port, host)
      : createSocket(host.includes(':') ? 'udp6' : 'udp4').bind(port, host);
  const code = await once(socket, 'listening').then(
    () => undefined,
    (error: NodeJS.ErrnoException) => error.code ?? error.message,
  );
  await new Promise<void>((resolve) => socket.close(() => resolve()));
  return code;
};

/** `preferred` if that TCP port is free, and otherwise any free one. */
export const freeTcpPort = async (host: string, preferred: number): Promise<number> => {
  const server = createServer().listen(preferred, host);
  await once(server, 'listening').catch(() => once(server.listen(0, host), 'listening'));
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
};

/** Throws a `UsageError` unless all ports are free within `waitMs`. */
export const assertFree = async (ports: readonly NeededPort[], waitMs: number): Promise<void> => {
  const untilMs = performance.now() + waitMs;
  for (const needed of ports) {
    for (let code = await bindError(needed); code !== undefined; code = await bindError(needed)) {
      const { protocol, host, port, user, flag } = needed;
      const problem = code === 'EADDRINUSE' ? 'is in use' : `cannot be used (${code})`;
      if (performance.now() >= untilMs)
        throw new UsageError(
          `The ${protocol} address ${joinAddress(host, port)} of ${user} ${problem}. Choose another port with ${flag}.`,
        );
      await sleep(retryMs);
    }
  }
};
