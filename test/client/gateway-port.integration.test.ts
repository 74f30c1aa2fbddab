/** The gateway's port, which is taken before there is a store to serve. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { RespPort } from '../../src/redis/server.js';
import { E } from '../../src/spec/prelude.js';
import { RawClient } from '../redis/raw-client.js';

const loopback = { host: '127.0.0.1', port: 0 };

const ended: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const end of ended.splice(0)) await end();
});

const takePort = async (): Promise<RespPort> => {
  const taken = await RespPort.take(loopback);
  if (E.isLeft(taken)) throw new Error(taken.left);
  return taken.right;
};

describe('the port of a gateway', () => {
  it('ends the connections when it is closed without a store', async () => {
    const port = await takePort();
    const early = new RawClient(port.port);
    await once(early.socket, 'connect');
    const { port: number } = port;
    await port.close();
    expect(await early.rest()).toBe('');
    const next = await RespPort.take({ ...loopback, port: number });
    expect(E.isRight(next)).toBe(true);
    if (E.isRight(next)) await next.right.close();
  });

  it('is refused in one sentence if another program uses it', async () => {
    const other = createServer().listen(0, '127.0.0.1');
    ended.push(() => new Promise((resolve) => other.close(resolve)));
    await once(other, 'listening');
    const address = other.address();
    const number = typeof address === 'object' && address !== null ? address.port : 0;
    expect(await RespPort.take({ ...loopback, port: number })).toEqual(
      E.left(
        `listening on 127.0.0.1:${number} failed (EADDRINUSE); stop the program that uses this port, or choose another port`,
      ),
    );
  });
});
