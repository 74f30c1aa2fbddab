/** Parses listen addresses. It is a separate module, so that a node loads the gateway only if it has one. */
import { parseAddress } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';

/** A gateway's listen address. */
export interface GatewayAddress {
  /** An IP address without brackets, or a host name. */
  readonly host: string;
  readonly port: number;
}

/**
 * Parses the value of `--resp` or `--metrics`: `PORT` for 127.0.0.1, `HOST:PORT`, or `[IPV6]:PORT`. `undefined` if it
 * is none of these.
 */
export const gatewayAddressOf = (text: string): GatewayAddress | undefined => {
  const [, written = '127.0.0.1', digits] = /^(?:(.+):)?(\d{1,5})$/.exec(text) ?? [];
  const host = parseAddress(written);
  const port = Number(digits);
  return E.isRight(host) && port <= 65_535 ? { host: host.right, port } : undefined;
};

/** A socket's address as its client would write it: a socket on `::` reports IPv4 addresses as `::ffff:a.b.c.d`. */
export const unmapped = (address: string): string => address.replace(/^::ffff:(?=\d+\.)/, '');
