/** A gateway whose users have passwords. */
import { afterEach, expect, it } from 'vitest';
import { RespPort } from '../../src/redis/server.js';
import type { RespStore } from '../../src/redis/store.js';
import { passwordHash } from '../../src/redis/users.js';
import { E } from '../../src/spec/prelude.js';
import { command, RawClient } from './raw-client.js';
import { unasked } from './unasked.js';

const ended: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ended.splice(0).reverse()) await end();
});

/** Without a store the node is starting for ever. */
const connected = async (users?: Readonly<Record<string, string>>, store?: RespStore): Promise<RawClient> => {
  const hashes =
    users &&
    new Map(
      Object.entries(users).map(([name, word]) => [
        name,
        { passwords: [passwordHash(Buffer.from(word))], isReadOnly: false },
      ]),
    );
  const taken = await RespPort.take({ host: '127.0.0.1', port: 0 }, undefined, { users: hashes });
  if (E.isLeft(taken)) throw new Error(taken.left);
  ended.push(() => taken.right.close());
  if (store !== undefined) taken.right.serve(store);
  const client = new RawClient(taken.right.port);
  ended.push(() => client.socket.destroy());
  return client;
};

const users = { web: 'open', default: 'sesame' };
const unknown = '-NOAUTH Authentication required.\r\n';
const wrong = '-WRONGPASS invalid username-password pair or user is disabled.\r\n';

it('serves no unauthenticated client', async () => {
  const client = await connected(users);
  for (const words of [['GET', 'k'], ['SET', 'k', 'v'], ['PING'], ['ECHO', 'x'], ['INFO']]) {
    await client.says(command(...words), unknown);
  }
  client.socket.write(command('HELLO', '3'));
  expect(await client.line()).toMatch(/^-NOAUTH HELLO must be called with the client already authenticated/);
  await client.says(command('AUTH', 'web', 'sesame'), wrong);
  await client.says(command('AUTH', 'nobody', 'open'), wrong);
  await client.says(command('AUTH', 'open'), wrong);
  await client.says(command('HELLO', '3', 'AUTH', 'web', 'no'), wrong);
  await client.says(command('ECHO', 'x'), unknown);
  await client.says(command('AUTH', 'web', 'open'), '+OK\r\n');
  await client.says(command('ECHO', 'x'), '$1\r\nx\r\n');
});

it.each([
  ['more than 10 arguments', '*11\r\n', 'unauthenticated multibulk length'],
  ['an argument above 16 KiB', '*2\r\n$4\r\nAUTH\r\n$16385\r\n', 'unauthenticated bulk length'],
])('disconnects a client that announces %s before AUTH or after RESET', async (_, start, error) => {
  for (const before of ['', command('AUTH', 'sesame') + command('RESET')]) {
    const client = await connected(users);
    client.socket.write(before + start);
    expect(await client.rest()).toBe(`${before && '+OK\r\n+RESET\r\n'}-ERR Protocol error: ${error}\r\n`);
  }
});

it('accepts small commands before AUTH, and large ones in the same pipeline after it', async () => {
  const client = await connected(users);
  await client.says(command('DEL', ...Array(9).fill('x'.repeat(16_384))), unknown);
  const text = 'x'.repeat(20_000);
  await client.says(command('AUTH', 'sesame') + command('ECHO', text), `+OK\r\n$20000\r\n${text}\r\n`);
});

it("treats a bare password as the default user's, and accepts credentials in HELLO", async () => {
  const client = await connected(users);
  await client.says(command('AUTH', 'sesame'), '+OK\r\n');
  await client.says(command('ECHO', 'x'), '$1\r\nx\r\n');
  const other = await connected(users);
  await other.says(command('HELLO', '2', 'AUTH', 'default', 'sesame'), '*14\r\n');
});

it('reports that there are no users if authentication is off', async () => {
  const client = await connected();
  await client.says(command('ECHO', 'x'), '$1\r\nx\r\n');
  await client.says(command('AUTH', 'x'), '-ERR AUTH <password> called without any password');
});

it('lets only the user admin remove all keys, if users are configured', async () => {
  let cleared = 0;
  const session = {
    ...unasked,
    ...{
      request: (): never => unasked.all([], [], () => undefined) as never,
      countKeys: async () => 0,
      close: () => undefined,
    },
    clear: async () => {
      cleared++;
      return undefined;
    },
  };
  const limits = { keyBytesMax: 10, valueBytesMax: 10, sizeOf: () => 0 };
  const client = await connected(
    { admin: 'top', web: 'open' },
    { ...limits, session: () => session, close: async () => undefined },
  );
  await client.says(command('AUTH', 'web', 'open'), '+OK\r\n');
  await client.says(
    command('FLUSHALL'),
    "-NOPERM this user has no permissions to run the 'flushall' command; use 'admin'\r\n",
  );
  await client.says(command('AUTH', 'admin', 'top'), '+OK\r\n');
  expect(cleared).toBe(0);
  await client.says(command('FLUSHALL'), '+OK\r\n');
  expect(cleared).toBe(1);
});
