/** Clients that make a key-value node hold memory, one kind for each row of "What clients hold" in docs/nodes.md. */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Random } from '../../src/platform/random.js';
import { PipelinedClient, type Words } from '../redis/pipelined-client.js';
import { command } from '../redis/raw-client.js';

/** The value of the key `page`. */
export const page = 'x'.repeat(1_000_000);

/** A client of the store's own protocol. */
export interface UdpClient {
  get(key: string): Promise<unknown>;
  set(key: string, value: Uint8Array): Promise<unknown>;
  close(): Promise<unknown>;
}

/** The node under pressure. */
export interface Target {
  readonly port: number;
  readonly random: Random;
  readonly openUdp: () => Promise<UdpClient>;
  /** Connections that stay open until the end of the test. */
  readonly sockets: Socket[];
}

const times = <A>(count: number, make: (i: number) => A): A[] => Array.from({ length: count }, (_, i) => make(i));

/** About `count` clients send `text`, and never read. The node may stop reading too, so the wait is bounded. */
const stalled =
  (count: number, text: () => string) =>
  async ({ port, random, sockets }: Target): Promise<void> => {
    const input = Buffer.from(text(), 'latin1');
    const sent = times(random.int(count, 1.25 * count), () => {
      const socket = connect(port, '127.0.0.1')
        .pause()
        .on('error', () => undefined);
      sockets.push(socket);
      return new Promise((resolve) => socket.write(input, resolve));
    });
    await Promise.race([Promise.all([...sent, sleep(1500)]), sleep(4000)]);
  };

/**
 * One client sends batches, and reads their replies. Pipelines and transactions are closed first when memory is short,
 * so it repeats a batch of several commands on a new connection, up to `count` times in all.
 */
const batches =
  (count: number, batch: (i: number) => readonly Words[]) =>
  async ({ port }: Target): Promise<void> => {
    let client = new PipelinedClient(port);
    for (let answered = 0, closed = 0; answered < count;) {
      const commands = batch(answered);
      try {
        await client.send(commands);
        answered++;
      } catch (error) {
        if (commands.length === 1 || ++closed > count) throw error;
        await sleep(200);
        client = new PipelinedClient(port);
      }
    }
    client.close();
  };

const overUdp =
  (ask: (client: UdpClient) => Promise<unknown>) =>
  async ({ openUdp }: Target): Promise<void> => {
    const clients = await Promise.all(times(20, openUdp));
    await Promise.race([Promise.all(clients.flatMap((client) => times(16, () => ask(client)))), sleep(3000)]);
    await Promise.all(clients.map((client) => client.close()));
  };

const [getPage, setPage, pageBytes] = [command('GET', 'page'), command('SET', 'page', page), Buffer.from(page)];
const hoard = 'local t = {} for i = 1, 1e6 do t[i] = string.rep("x", 1e5) .. i end';

/** Each kind, by name. */
export const pressures = {
  'unread replies': stalled(100, () => getPage.repeat(20)),
  'unread replies from the log': stalled(40, () => (command('INCR', 'count') + getPage).repeat(20)),
  'unread replies of many keys': stalled(40, () => command('MGET', ...times(8, () => 'page')).repeat(3)),
  'unread lists of keys': stalled(8, () => command('KEYS', '*').repeat(4)),
  'unfinished commands': stalled(100, () => `*99\r\n${`$${page.length}\r\n${page}\r\n`.repeat(6)}`),
  'queued transactions': stalled(40, () => command('MULTI') + setPage.repeat(16)),
  'queued short commands': stalled(12, () => command('MULTI') + command('SET', 'count', '1').repeat(30_000)),
  'watched keys': stalled(40, () => command('WATCH', ...times(200, (i) => `${i}`.padEnd(4000)))),
  'versions of keys that were watched': batches(60, (n) => [
    ['WATCH', ...times(200, (i) => `${n}.${i}`.padEnd(4000))],
    ['UNWATCH'],
  ]),
  'commands of many keys': stalled(4, () => command('WATCH', ...times(30_000, (i) => `absent:${i}`))),
  'idle sessions': stalled(800, () => command('INCR', 'count').repeat(8)),
  'script memory': stalled(4, () => command('EVAL', hoard, '0')),
  'script replies': stalled(20, () => command('EVAL', 'return redis.call("GET", KEYS[1])', '1', 'page').repeat(8)),
  'cached scripts': batches(20, (i) => [['SCRIPT', 'LOAD', `return ${i} --${page}`]]),
  'concurrent large writes': async ({ port }) => {
    const clients = times(100, () => new PipelinedClient(port));
    // They do nothing wrong, so they must wait instead of being closed.
    const replies = await Promise.all(clients.map((client) => client.ask('SET', 'page', page)));
    expect(new Set(replies)).toEqual(new Set(['+OK']));
    for (const client of clients) client.close();
  },
  'UDP reads': overUdp((client) => client.get('page')),
  'UDP writes': overUdp((client) => client.set('page', pageBytes)),
} satisfies Record<string, (target: Target) => Promise<void>>;

/** Fills the store to its quota. Each small value that stays is followed by others that are soon replaced. */
export const fill = async (client: PipelinedClient): Promise<void> => {
  const busy = times(8, (i) => [`busy:${i}`, 'x'.repeat(500)]).flat();
  let reply: unknown = '+OK';
  for (let n = 0; reply === '+OK'; n++) {
    const kept = (i: number): string[] => times(6, (j) => [`order:${n}:${i}:${j}`, 'x'.repeat(j * 40)]).flat();
    reply = await client.ask('MSET', ...times(50, (i) => [...kept(i), ...busy]).flat());
  }
  expect(reply).toMatch(/^-OOM /);
};
