/** The HTTP/2 window of the etcd port, against a server that only collects requests. */
import { once } from 'node:events';
import { connect } from 'node:http2';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { ServerCall } from '../../src/etcd/transport/call.js';
import { GrpcWire } from '../../src/etcd/transport/grpc.js';
import { Http2Connections } from '../../src/etcd/transport/http2.js';
import { narrowBytes } from '../../src/etcd/transport/upload-window.js';
import { ClientMemory } from '../../src/network/ports/memory/client-memory.js';
import { patiently } from './client.js';

const requestBytes = 1_000_000;
const frame = Buffer.alloc(5 + requestBytes);
frame.writeUInt32BE(requestBytes, 1);

/** A server with memory for one wide window. It never reads a call of the path `/stalled`. */
const serve = async () => {
  const seen = { requests: 0, evictions: 0 };
  const memory = new ClientMemory(32 * 2 ** 20, () => seen.evictions++);
  const connections = new Http2Connections(memory, 1000, (exchange) => {
    const call = new ServerCall(exchange, new GrpcWire(exchange));
    if (exchange.url === '/stalled') return call.receiveMany(() => undefined);
    call.receiveOne(() => {
      seen.requests++;
      call.end();
    });
  });
  const listener = createServer({ noDelay: true }, (socket) => connections.accept(socket)).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  onTestFinished(() => void listener.close());
  const client = () => {
    const session = connect(`http://127.0.0.1:${(listener.address() as AddressInfo).port}`, { maxSessionMemory: 1000 });
    const windows: unknown[] = [];
    session.on('remoteSettings', ({ initialWindowSize }) => windows.push(initialWindowSize));
    onTestFinished(() => session.destroy());
    const upload = (path = '/'): Promise<void> =>
      new Promise((resolve) => {
        const stream = session.request({ ':method': 'POST', ':path': path });
        stream.on('close', resolve).on('error', resolve).resume().end(frame);
      });
    return { session, windows, upload };
  };
  return { seen, memory, client };
};

test('a large request widens the window, as far as the memory allows', async () => {
  const { client } = await serve();
  const [first, second] = [client(), client()];
  await first.upload();
  await second.upload();
  expect([first.windows[1], second.windows]).toEqual([2 * 2 ** 20, [narrowBytes]]);
  first.session.destroy();
  await expect.poll(() => second.upload().then(() => second.windows[1]), patiently).toBe(2 * 2 ** 20);
});

test('uploads of twice the memory wait in turn, also if the window was wide', async () => {
  const { seen, client } = await serve();
  const { upload } = client();
  await upload();
  await Promise.all(Array.from({ length: 64 }, () => upload()));
  expect(seen).toEqual({ requests: 65, evictions: 0 });
});

test('what a stalled stream receives is charged, and narrows the window', async () => {
  const { memory, client } = await serve();
  const { session, windows, upload } = client();
  await upload();
  void upload('/stalled');
  await expect.poll(() => windows[2], patiently).toBe(narrowBytes);
  expect(memory.bytes).toBeGreaterThan(narrowBytes);
  session.destroy();
  await expect.poll(() => memory.bytes, patiently).toBe(0);
});
