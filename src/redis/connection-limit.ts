/** The gateway's limit on open connections. */
import type { Socket } from 'node:net';

/** Connections that may be open at once, if the process has enough file descriptors. */
export const connectionsMaxDefault = 10_000;

/** Sends the error that Redis sends. Waiting for the client to close would let rejected clients hold descriptors. */
export const rejectConnection = (socket: Socket): void => {
  socket.on('error', () => undefined);
  socket.write('-ERR max number of clients reached\r\n');
  socket.destroy();
};
