/** Connects a node's Redis gateway to those of the other members, so that they name the same Sentinel master. */
import { connect } from 'node:net';
import type { GatewayAddress } from '../ports/address.js';
import type { GatewayChannel } from '../redis/sentinel/election.js';
import type { RespPort } from '../redis/server.js';
import { addressOf, isHostName } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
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

/** A gateway that listens on every interface announces the address of its node. */
export const startElection = async (port: RespPort, channel: GatewayChannel | undefined): Promise<void> => {
  if (channel === undefined) return;
  const host = ['0.0.0.0', '::'].includes(port.host) ? addressOf(channel.me) : port.host;
  const resolved = isHostName(host) ? await localAddressOf(host) : E.right(host);
  // Without an address, the gateway names itself, and the others never name it.
  const announced = E.isRight(resolved) ? resolved.right : '127.0.0.1';
  port.election.start({ channel, address: { host: announced, port: port.port }, isRefused });
};
