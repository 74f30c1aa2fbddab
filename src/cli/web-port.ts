/** The flags and the life cycle that the commands with a web page share. */
import type { Command } from 'commander';
import { type GatewayAddress, gatewayAddressOf } from '../network/ports/address.js';
import { UsageError } from '../platform/outcome.js';
import { joinAddress } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { type ServerOptions, WebServer } from '../web/server.js';
import { onInterrupt } from './output/interrupt.js';

export interface WebFlags {
  readonly listen?: GatewayAddress;
  readonly allowHost?: readonly string[];
}

const listenFlag = (text: string): GatewayAddress => {
  const address = gatewayAddressOf(text);
  if (address === undefined) throw new UsageError(`--listen takes PORT, HOST:PORT or [IPV6]:PORT, not "${text}".`);
  return address;
};

/** Adds `--listen` and `--allow-host`, and returns `command`. */
export const withWebFlags = (command: Command): Command =>
  command
    .option('--listen <address>', 'PORT or HOST:PORT of the page (default: a free port on 127.0.0.1)', listenFlag)
    .option(
      '--allow-host <name>',
      'also answer to this host name, such as that of a reverse proxy; repeatable',
      (name: string, names: readonly string[] = []) => [...names, name],
    );

/** Starts the server. Throws a `UsageError` if the address cannot be used. */
export const listen = async (
  { listen: { host, port } = { host: '127.0.0.1', port: 0 }, allowHost: allowedHosts = [] }: WebFlags,
  options: Pick<ServerOptions, 'isPrivate' | 'routes'>,
): Promise<WebServer> => {
  // A proxy lets other machines reach a server on loopback.
  const isPrivate = options.isPrivate || allowedHosts.length > 0;
  const server = await WebServer.listen({ host, port, allowedHosts, isPrivate, routes: options.routes });
  if (E.isRight(server)) return server.right;
  throw new UsageError(
    `Cannot listen on ${joinAddress(host, port)} (${server.left}). Choose another address with --listen.`,
  );
};

/** Resolves at Ctrl-C. */
export const interrupted = (): Promise<void> => new Promise((resolve) => onInterrupt(resolve));
