/** What a gateway counts, against what the process really keeps: its bound is worth no more than the count. */
import { setTimeout } from 'node:timers/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { bulk, ReplyWriter } from '../../src/redis/resp-reply.js';
import type { RespGateway } from '../../src/redis/server.js';
import type { RespStore } from '../../src/redis/store.js';
import { Cursors } from '../../systems/ironkv/client/resp-session.js';
import { sized } from '../campaign-size.js';
import { keptBytes } from '../kept-bytes.js';
import { listen } from './kv-gateway.js';
import { command, RawClient } from './raw-client.js';
import { unasked } from './unasked.js';

const mebibyte = 1 << 20;
const longBytes = 60_000;
const long = 'x'.repeat(longBytes);

/** A line without a command, which is read together with what stands beside it. */
const blank = `${' '.repeat(longBytes)}\r\n`;

/** What must not be collected before its test ends. */
const inUse: unknown[] = [];

const told = (bytes: number) => ({ tag: 'value', value: new Uint8Array(longBytes).subarray(0, bytes) }) as const;

/** It keeps what it is asked, and answers only reads; what WATCH asks, by a byte of a long message. */
const stalledStore: RespStore = {
  ...{ keyBytesMax: 100, valueBytesMax: 1000 },
  session: () => ({
    ...unasked,
    request: (asked, settled) => {
      if (asked.tag !== 'get') inUse.push(asked, settled);
      else setImmediate(() => settled({ tag: 'outcome', outcome: told(longBytes) }));
    },
    all: (commands, _expected, settled) => {
      if (commands[0]?.tag !== 'get') inUse.push(commands, settled);
      else setImmediate(() => settled({ tag: 'outcomes', outcomes: [told(1)] }));
    },
    countKeys: async () => 0,
    close: () => undefined,
  }),
  sizeOf: () => 0,
  close: async () => undefined,
};

let gateway: RespGateway | undefined;
const clients: RawClient[] = [];

afterEach(async () => {
  for (const { socket } of clients.splice(0)) socket.destroy();
  await gateway?.close();
  inUse.length = 0;
});

const multi = command('MULTI');
const set = command('SET', 'k', 'v');
const tooLong = `$${2 * longBytes}\r\n${long}${long}\r\n`;

/** Connections, and what each sends: first, many times, and last. Some 12 MB are at stake. */
const ways: Readonly<Record<string, readonly [connections: number, first: string, each: string, last?: string]>> = {
  'long commands that wait for EXEC and do not use the store': [1, multi, command('ECHO', long)],
  'invalid commands that wait for EXEC': [1, multi, command('SET', 'k', 'v', long)],
  'short commands that wait for EXEC, among other input': [1, multi, set + blank],
  'commands that EXEC has sent to the store': [
    1,
    multi,
    command('SET', 'k', 'v'.repeat(1000)).repeat(60),
    command('EXEC'),
  ],
  'watched keys': [1, '', command('WATCH', 'k') + blank],
  'short commands in flight, among other input': [20, '', set + blank],
  'slices of long values, queued behind a command in flight': [1, set, command('GETRANGE', 'k', '0', '9')],
  'errors that show a part of a long argument': [20, set, command('CLIENT', long)],
  'short arguments between skipped oversized ones': [1, '*1000\r\n', `$1\r\nv\r\n${tooLong}`],
  'commands in flight before a protocol error': [200, '', `${set}${blank}*x\r\n`],
  'the last input of idle connections': [200, '', blank],
  'half a line behind other input': [200, '', `${blank}*`],
  names: [200, '', command('CLIENT', 'SETNAME', long)],
};

/** What is kept whatever they send: code that was compiled, and both ends of a connection. */
const besideBytes = (connections: number): number => 2 * mebibyte + 10_000 * connections;

describe('a gateway counts all that it keeps in memory', () => {
  it.each(Object.entries(ways))('%s', async (_name, [connections, first, each, last = '']) => {
    const opened = await listen(stalledStore);
    gateway = opened;
    const input = Buffer.from(first + each.repeat(200 / connections) + last, 'latin1');
    inUse.push(input);
    // Only then is the text gone, and what the test before had.
    await setTimeout(50);
    const before = keptBytes();
    const sockets = Array.from({ length: connections }, () => {
      const raw = new RawClient(opened.port);
      clients.push(raw);
      return raw.socket;
    });
    await Promise.all(sockets.map((socket) => new Promise((resolve) => socket.write(input, resolve))));
    // Nothing tells when the gateway has read all; but what is claimed holds at every moment.
    for (let look = 0; look < sized(1, 3); look++) {
      await setTimeout(sized(240, 80));
      expect(keptBytes() - before).toBeLessThan(opened.heldBytes + besideBytes(connections));
    }
  });
});

describe('a retained slice does not keep its large buffer alive', () => {
  const part = new Uint8Array(longBytes).subarray(100, 5100).fill(1);

  it('a reply that may wait in the socket', () => {
    const writer = new ReplyWriter();
    writer.write(bulk(part), 2);
    const value = writer.take()[1] as Buffer;
    expect(new Uint8Array(value.buffer)).toEqual(part);
  });

  it('the key at which a scan resumes', () => {
    const cursors = new Cursors();
    const key = cursors.keyAt(cursors.cursorAt(part)) as Uint8Array;
    expect(new Uint8Array(key.buffer)).toEqual(part);
  });
});
