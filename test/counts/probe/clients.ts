/** Clients that run in the node's process. Each checks its replies, because a refused request would be cheap. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { order } from './meter.ts';

/** The fields of the node's `ready` event. */
export interface Ports {
  readonly resp?: number;
  readonly etcd?: number;
  readonly http?: number;
}

type Entry = readonly [key: string, value: string];

export interface Client {
  /** Sends all entries without waiting for a reply in between. */
  write(entries: readonly Entry[]): Promise<void>;
  read(entry: Entry): Promise<void>;
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const command = (...words: readonly string[]): string => `*${words.length}\r\n${words.map(bulk).join('')}`;

const redisClient = (port: number): Client => {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true }).setEncoding('latin1');
  const chunks = socket[Symbol.asyncIterator]();
  const exchange = async (sent: string, expected: string): Promise<void> => {
    socket.write(sent);
    for (let at = 0; at < expected.length;) {
      const { value = '(closed)' } = await chunks.next();
      assert.ok(expected.slice(at, at + value.length) === value, `unexpected reply: ${value.slice(0, 200)}`);
      at += value.length;
    }
  };
  return {
    write: (entries) =>
      exchange(entries.map((entry) => command('SET', ...entry)).join(''), '+OK\r\n'.repeat(entries.length)),
    read: ([key, value]) => exchange(command('GET', key), bulk(value)),
  };
};

const postJson = async (port: number, path: string, body: object): Promise<unknown> => {
  const headers = { 'Content-Type': 'application/json' };
  const sent = request({ host: '127.0.0.1', port, method: 'POST', path, headers }).end(JSON.stringify(body));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const reply = await json(response);
  assert.equal(response.statusCode, 200, JSON.stringify(reply));
  return reply;
};

const etcdClient = (port: number): Client => {
  const post = (path: string, body: object): Promise<unknown> => postJson(port, `/v3/kv/${path}`, body);
  return {
    write: async (entries) => {
      const puts = entries.map(([key, value]) => ({ key: btoa(key), value: btoa(value) }));
      const [first] = puts;
      await (puts.length === 1 && first
        ? post('put', first)
        : post('txn', { success: puts.map((put) => ({ request_put: put })) }));
    },
    read: async ([key, value]) => {
      const { kvs } = (await post('range', { key: btoa(key) })) as { kvs: readonly { value: string }[] };
      assert.equal(kvs[0]?.value, btoa(value));
    },
  };
};

interface Bank {
  deposit(args: { account: string; amount: number }): Promise<number>;
  balance(args: { account: string }): Promise<number>;
}

/** For the service of `templates/replicated`. An entry deposits the length of its value. */
const bankClient = (bank: Bank): Client => ({
  write: async (entries) => {
    await Promise.all(entries.map(([account, { length }]) => bank.deposit({ account, amount: length })));
  },
  read: async ([account, { length }]) => assert.equal(await bank.balance({ account }), length),
});

export const httpBankClient = (port: number): Client => {
  const call = (name: string) => async (args: object) =>
    ((await postJson(port, `/requests/${name}`, args)) as { result: number }).result;
  return bankClient({ deposit: call('deposit'), balance: call('balance') });
};

/** A service gets the library's client, whose calls count too. */
export const clientOf = async ({ resp, etcd }: Ports): Promise<Client> => {
  if (resp !== undefined) return redisClient(resp);
  if (etcd !== undefined) return etcdClient(etcd);
  const library = await import(pathToFileURL(`${order.root}dist/src/index.js`).href);
  return bankClient((await library.connect(order.config)) as Bank);
};
