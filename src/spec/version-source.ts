import { endPoint } from './endpoint.js';

/**
 * The source of the packet that tells a protocol that all members support a new version (`Switchover`). No machine has
 * this address, and the transport drops datagrams that claim it, so only the node's own runtime can send from it.
 */
export const versionSource = endPoint('0.0.0.0:1');

/** The engines' first protocol version in which only the leader runs a service, and the log holds its effects. */
export const effectsVersion = 10;
