/** Reserves loopback ports for short-lived clusters. */
import { createSocket } from 'node:dgram';
import { createServer, type Server } from 'node:net';

/** Below the ephemeral port range, so that a client's socket never takes one of these. */
const firstPort = 10_000;
const lastPort = 32_767;

const triesMax = 1000;

/** The TCP listeners that reserve ports for this process. */
const held = new Map<number, Server>();

/** Listens on the TCP `port`. Resolves to `undefined` if it is unavailable. */
const holdTcp = (port: number): Promise<Server | undefined> =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(undefined));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => {
      // A reservation must not keep the process alive.
      server.unref();
      resolve(server);
    });
  });

const isFreeForUdp = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', () => socket.close(() => resolve(false)));
    socket.bind(port, '127.0.0.1', () => socket.close(() => resolve(true)));
  });

const drawPort = async (): Promise<number> => {
  for (let i = 0; i < triesMax; i++) {
    const port = firstPort + Math.floor(Math.random() * (lastPort - firstPort + 1));
    const server = await holdTcp(port);
    if (server === undefined) continue;
    if (await isFreeForUdp(port)) {
      held.set(port, server);
      return port;
    }
    server.close();
  }
  throw new Error(`no free port was found from ${firstPort} to ${lastPort}`);
};

/**
 * Finds `count` free UDP ports, or throws. The process holds the TCP ports with the same numbers until it exits or
 * calls `releasePorts`, so that concurrent callers cannot pick a port before it is bound.
 */
export const freePorts = async (count: number): Promise<readonly number[]> => {
  const ports: number[] = [];
  for (let i = 0; i < count; i++) ports.push(await drawPort());
  return ports;
};

/** Releases ports that `freePorts` reserved, and ignores others. */
export const releasePorts = (ports: readonly number[]): void => {
  for (const port of ports) {
    held.get(port)?.close();
    held.delete(port);
  }
};
