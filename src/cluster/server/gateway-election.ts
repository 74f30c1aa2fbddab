/** Connects a node's Redis gateway to those of the other members, so that they name the same Sentinel master. */

import { connect, isIPv4 } from 'node:net';
import type { GatewayAddress } from '../../network/ports/address.js';
import type { GatewayChannel } from '../../redis/sentinel/election.js';
import type { RespPort } from '../../redis/server.js';
import { addressOf, isHostName } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { certificateOfPort } from './certificate-ends.js';
import type { ServeFlags } from './flags.js';
import { localAddressOf } from './host-names.js';

const probeTimeoutMs = 1000;

const isRefused = (address: GatewayAddress): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({ ...address, timeout: probeTimeoutMs }).unref();
    const end = (error?: NodeJS.ErrnoException): void => {
      socket.destroy();
      resolve(error?.code === 'ECONNREFUSED');
    };
    socket.on('connect', end).on('timeout', end).on('error', end);
  });

/** A gateway that listens on every interface announces the address of its node, if it listens there. */
const announcedHost = async (bound: string, node: string): Promise<string> => {
  if (bound !== '0.0.0.0' && bound !== '::') return bound;
  const resolved = isHostName(node) ? await localAddressOf(node) : E.right(node);
  return E.isRight(resolved) && (bound === '::' || isIPv4(resolved.right)) ? resolved.right : '127.0.0.1';
};

const settingsOf = ({ respCert, respCa, respOrder = 'connection', respSplit, respWatchValues }: ServeFlags): string =>
  [respCert && 'tls', respCa && 'ca', respOrder, respSplit && 'split', respWatchValues && 'values']
    .filter(Boolean)
    .join();

/** Makes the gateway take part in the choice of the master until its port closes. */
export const startElection = async (
  port: RespPort,
  channel: GatewayChannel | undefined,
  flags: ServeFlags,
): Promise<void> => {
  if (channel === undefined) return;
  const address = { host: await announcedHost(port.host, addressOf(channel.me)), port: port.port };
  const name = addressOf(channel.me);
  const resolved = isHostName(name) ? await localAddressOf(name) : undefined;
  const isNamed = resolved !== undefined && E.isRight(resolved) && resolved.right === address.host;
  // A client verifies the master's certificate against the host that a Sentinel has given it.
  const usesNames = (): boolean => {
    const certificate = certificateOfPort('Redis');
    if (!isNamed || certificate === undefined || certificate.checkIP(address.host.replace(/%.*/, '')) !== undefined)
      return false;
    return certificate.checkHost(name.replace(/\.$/, '')) !== undefined;
  };
  port.election.start({ channel, address, usesNames, settings: settingsOf(flags), isRefused });
};
