/** Asks the kernel how much of a socket's send buffer is in use. */
import type * as dgram from 'node:dgram';
import { readFileSync } from 'node:fs';

/** Both figures include the kernel's overhead for each datagram. */
export interface SendBacklog {
  readonly queuedBytes: number;
  readonly bufferBytes: number;
}

/** A socket that can report its own backlog, as the direct and the simulated one do. */
export interface Gauged {
  sendBacklog(): SendBacklog | undefined;
}

/** Node has no call for this. Sockets on other addresses may share the port, so their queues count too. */
const fromProc = (socket: dgram.Socket): SendBacklog => {
  const { family, port } = socket.address();
  const table = readFileSync(`/proc/self/net/udp${family === 'IPv6' ? '6' : ''}`, 'latin1');
  const hexPort = port.toString(16).toUpperCase().padStart(4, '0');
  let queuedBytes = 0;
  // A busy node sends while its service is interrupted, so this must not use a regular expression.
  for (const line of table.split('\n')) {
    const [, local, , , queues = ''] = line.trim().split(' ');
    if (local?.endsWith(`:${hexPort}`)) queuedBytes += Number.parseInt(queues, 16);
  }
  return { queuedBytes, bufferBytes: socket.getSendBufferSize() };
};

/** `undefined` if the system does not tell. Only Linux is known to let datagrams that wait for ARP fill the buffer. */
export const sendBacklogOf = (socket: dgram.Socket | Gauged): SendBacklog | undefined => {
  if ('sendBacklog' in socket) return socket.sendBacklog();
  try {
    return process.platform === 'linux' ? fromProc(socket) : undefined;
  } catch {
    // The socket is not bound yet, or this process may not read /proc.
    return undefined;
  }
};
