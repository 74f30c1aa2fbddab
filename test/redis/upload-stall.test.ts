/** When a connection counts as stalled, which makes it the first to close if memory is short. */
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { ClientMemory } from '../../src/network/ports/memory/client-memory.js';
import { uploadBytesMin } from '../../src/network/ports/memory/upload.js';
import { Backing } from '../../src/redis/backing.js';
import { type ConnectionParts, connectionLimits, RespConnection } from '../../src/redis/connection.js';

it.each([
  ['restarts with each large chunk of an upload', uploadBytesMin, false, true],
  ['continues while the client sends only a trickle', 1, false, false],
  ['continues while the client reads no replies', uploadBytesMin, true, false],
])('the stall time %s', (_name, chunkBytes, needsDrain, restarts) => {
  const socket = Object.assign(new PassThrough(), { setNoDelay: () => undefined, setKeepAlive: () => undefined });
  const parts = { socket, backing: new Backing(), limits: connectionLimits, all: new ClientMemory(2 ** 30) };
  const connection = new RespConnection(parts as unknown as ConnectionParts);
  socket.emit('data', Buffer.from('*2\r\n$4\r\nECHO\r\n$1000000\r\nx'));
  const longAgoMs = -60_000;
  connection.stalledSinceMs = longAgoMs;
  Object.defineProperty(socket, 'writableNeedDrain', { value: needsDrain });
  socket.emit('data', Buffer.alloc(chunkBytes));
  expect(connection.stalledSinceMs > longAgoMs).toBe(restarts);
  connection.evict();
});
