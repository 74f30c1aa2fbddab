/** The direct socket (src/network/direct), held against Node's own. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { spawnSync } from 'node:child_process';
import * as dgram from 'node:dgram';
import { once } from 'node:events';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { realTime } from '../../src/host/real-time.js';
import { directDgram, shieldOf, unsentMax } from '../../src/network/direct/direct.js';
import { placeAt, socketAddressBytes, writePlace } from '../../src/network/direct/socket-address.js';
import { loadSystemCalls, type SystemCalls } from '../../src/network/direct/system-calls.js';
import { mutedMax } from '../../src/network/encryption/loud-senders.js';

const address = '127.0.0.1';
const isOffered = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch);
const calls = loadSystemCalls() as SystemCalls;

const opened: dgram.Socket[] = [];
afterEach(() => {
  vi.useRealTimers();
  for (const socket of opened.splice(0)) socket.close();
});

const open = async (module: typeof dgram, place = { address, port: 0 }): Promise<dgram.Socket> => {
  const socket = module.createSocket({ type: 'udp4', recvBufferSize: 1 << 20 });
  opened.push(socket);
  await once(socket.bind(place), 'listening');
  return socket;
};

/** The code with which it failed; `undefined` where it left. */
const send = (from: dgram.Socket, to: dgram.Socket, bytes: Uint8Array): Promise<string | undefined> =>
  new Promise((resolve) => {
    from.send(bytes, to.address().port, address, (error: NodeJS.ErrnoException | null) => resolve(error?.code));
  });

/** The first byte of each of the next datagrams, read once all have come. */
const firstBytes = (socket: dgram.Socket, count: number): Promise<readonly unknown[]> =>
  new Promise((resolve) => {
    const kept: Uint8Array[] = [];
    socket.on('message', (datagram) => kept.push(datagram) === count && resolve(kept.map(([first]) => first)));
  });

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

/** Runs `code` in a process of its own, where `machineDgram` is known. */
const run = (code: string, env: Record<string, string> = {}, flags: readonly string[] = []) => {
  const built = new URL('../../dist/src/network/direct/direct.js', import.meta.url);
  const program = `import { machineDgram } from '${built}'; ${code}`;
  const options = { env, encoding: 'utf8', timeout: 60_000 } as const;
  return spawnSync(process.execPath, [...flags, '--input-type=module', '-e', program], options);
};

it('reads every socket address as it was written', async () => {
  const bytes = Buffer.alloc(socketAddressBytes);
  await fc.assert(
    fc.property(fc.ipV4(), fc.nat(65_535), (text, port) => {
      writePlace(bytes, text, port);
      expect(placeAt(bytes, 0)).toEqual({ address: text, port });
    }),
  );
});

describe.skipIf(!isOffered)('many direct sockets (64-bit Linux)', () => {
  it('each receive their own datagrams when all are ready at once', async () => {
    const module = directDgram(calls);
    const sockets = await Promise.all(upTo(300).map(() => open(module)));
    const heard = Promise.all(sockets.map((socket) => firstBytes(socket, 1)));
    for (const [i, socket] of sockets.entries()) void send(socket, socket, Uint8Array.of(i));
    expect(await heard).toEqual(upTo(300).map((i) => [i % 256]));
  });

  it('can repeatedly close each other while ready, and then let their process exit', () => {
    const code = `for (let round = 0; round < 3; round++) await new Promise((resolve) => {
      const open = () => machineDgram().createSocket({}).bind({ address: '${address}', port: 0 });
      const all = Array.from({ length: 20 }, open);
      for (const socket of all.slice(10)) {
        socket.on('message', () => resolve(console.log(all.map((one) => one.close()).length)));
        socket.send(Uint8Array.of(1), socket.address().port, '${address}', () => {});
      }
    });`;
    expect(run(code)).toMatchObject({ status: 0, stdout: '20\n20\n20\n' });
  });
});

describe.skipIf(!isOffered)('a direct socket (64-bit Linux)', () => {
  it("exchanges datagrams of every size with Node's socket, and reports their sender", async () => {
    const [ours, theirs] = [await open(directDgram(calls)), await open(dgram)];
    for (const length of [0, 1, 64, 65, 1024, 1025, 2049, 65_507]) {
      const bytes = Uint8Array.from(upTo(length + 3), (i) => i % 251).subarray(3);
      for (const [from, to] of [[ours, theirs] as const, [theirs, ours] as const]) {
        const [[datagram, source]] = await Promise.all([once(to, 'message'), send(from, to, bytes)]);
        expect(Buffer.compare(datagram, bytes)).toBe(0);
        expect(source).toMatchObject({ address, port: from.address().port });
      }
    }
  });

  it('delivers more datagrams than one system call returns, in order, and never overwrites them', async () => {
    const socket = await open(directDgram(calls));
    for (const i of upTo(150)) void send(socket, socket, Uint8Array.of(i));
    expect(await firstBytes(socket, 150)).toEqual(upTo(150));
  });

  it("fails with the same error codes as Node's socket", async () => {
    for (const module of [directDgram(calls), dgram]) {
      const socket = await open(module);
      await expect(open(module, socket.address())).rejects.toMatchObject({ code: 'EADDRINUSE' });
      await expect(open(module, { address: '192.0.2.1', port: 0 })).rejects.toMatchObject({ code: 'EADDRNOTAVAIL' });
      expect(await send(socket, socket, new Uint8Array(65_508))).toBe('EMSGSIZE');
    }
  });

  it("receives only from its peer once connected, even after the peer was down, like Node's socket", async () => {
    for (const module of [directDgram(calls), dgram]) {
      const [socket, stranger, first] = [await open(module), await open(dgram), await open(directDgram(calls))];
      const place = first.address();
      socket.connect(place.port, address);
      await once(socket, 'connect');
      first.close();
      socket.send(Uint8Array.of(0), () => undefined);
      expect((await once(socket, 'error'))[0]).toMatchObject({ code: 'ECONNREFUSED' });
      const peer = await open(dgram, place);
      const heard = Promise.all([firstBytes(socket, 1), firstBytes(peer, 1)]);
      await send(stranger, socket, Uint8Array.of(1));
      await send(peer, socket, Uint8Array.of(2));
      socket.send(Uint8Array.of(3), () => undefined);
      expect(await heard).toEqual([[2], [3]]);
    }
  });

  it('keeps receiving if a send consumed the error that woke it', async () => {
    const poll: SystemCalls['poll'] = (fd, callback) =>
      calls.poll(fd, (status) => {
        socket.send(Uint8Array.of(0), (error) => socket.emit('refused', error));
        callback(status);
      });
    const [socket, first] = [await open(directDgram({ ...calls, poll })), await open(directDgram(calls))];
    const place = first.address();
    socket.connect(place.port, address);
    first.close();
    socket.send(Uint8Array.of(0), () => undefined);
    expect(await once(socket, 'refused')).toMatchObject([{ code: 'ECONNREFUSED' }]);
    const heard = firstBytes(socket, 1);
    await send(await open(dgram, place), socket, Uint8Array.of(1));
    expect(await heard).toEqual([1]);
  });

  it('drops a muted sender until it is unmuted, but not senders that share only its port or address', async () => {
    const [socket, loud] = [await open(directDgram(calls)), await open(dgram)];
    const { port } = loud.address();
    const senders = [loud, await open(dgram), await open(dgram, { address: '127.0.0.2', port })];
    const others = upTo(mutedMax - 1).map((i) => ({ address: `192.0.2.${i}`, port: i % 2 === 0 ? port : i }));
    const heard = firstBytes(socket, 3);
    shieldOf(socket)?.mute([...others, { address, port }]);
    for (const [i, sender] of senders.entries()) await send(sender, socket, Uint8Array.of(i));
    shieldOf(socket)?.mute([]);
    await send(loud, socket, Uint8Array.of(3));
    expect(await heard).toEqual([1, 2, 3]);
  });

  it('pauses only when no datagram is waiting, and loses nothing', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const socket = await open(directDgram(calls));
    let heard = 0;
    socket.on('message', () => ++heard && shieldOf(socket)?.rest());
    for (const i of upTo(150)) void send(socket, socket, Uint8Array.of(i));
    await firstBytes(socket, 150);
    await send(socket, socket, Uint8Array.of(7));
    for (const _ of upTo(10)) await new Promise(setImmediate);
    expect(heard).toBe(150);
    vi.runOnlyPendingTimers();
    expect(await firstBytes(socket, 1)).toEqual([7]);
  });

  it("queues datagrams in order and within a limit while the kernel's buffer is full", async () => {
    let tries = 0;
    const sendto: SystemCalls['sendto'] = (...parts) => (++tries % 7 === 1 ? -1 : calls.sendto(...parts));
    const socket = await open(directDgram({ ...calls, sendto, errno: () => constants.errno.EAGAIN }));
    const heard = firstBytes(socket, 100);
    const codes = await Promise.all(upTo(unsentMax + 1).map((i) => send(socket, socket, Uint8Array.of(i))));
    expect(codes.filter(Boolean)).toEqual(['ENOBUFS']);
    expect(await heard).toEqual(upTo(100));
  });

  it('receives and sends nothing once it is closed, even if its descriptor is reused', async () => {
    const socket = await open(directDgram(calls));
    const place = socket.address();
    let heard = 0;
    socket.on('message', () => ++heard && socket.close());
    for (const i of upTo(3)) void send(socket, socket, Uint8Array.of(i));
    await once(socket, 'close');
    expect(await send(socket, await open(directDgram(calls), place), Uint8Array.of(0))).toBe('EBADF');
    expect(heard).toBe(1);
  });

  const hearing = (listener: string): string => `const s = machineDgram().createSocket({});
    s.on('message', ${listener}).bind({ address: '${address}', port: 0 });
    setTimeout(() => s.send(Uint8Array.of(1), s.address().port, '${address}', () => {}));`;

  it('runs promise callbacks in an otherwise idle process, and lets it exit once closed', () => {
    expect(run(hearing('() => Promise.resolve().then(() => s.close())')).status).toBe(0);
  });

  it.each([
    ['', ''],
    [', with async hooks', "(await import('node:async_hooks')).createHook({ init() {} }).enable();"],
  ])('runs a listener to its end if a native call in it calls back%s', (_, prelude) => {
    const listener = `() => {
      queueMicrotask(() => console.log('promise'));
      process.nextTick(() => console.log('tick'));
      try { inflateSync(Buffer.from('damaged')); } catch ({ code }) { console.log(code); }
      s.close();
    }`;
    const { status, stdout } = run(`import { inflateSync } from 'node:zlib'; ${prelude} ${hearing(listener)}`);
    expect([status, stdout]).toEqual([0, 'Z_DATA_ERROR\ntick\npromise\n']);
  });

  it("delivers the datagrams that have arrived before a node's next step", async () => {
    const socket = await open(directDgram(calls));
    let heard = 0;
    socket.on('message', () => heard++);
    await sleep(1);
    void send(socket, socket, Uint8Array.of(0));
    expect(await new Promise((resolve) => realTime.soon(() => resolve(heard)))).toBe(1);
  });

  it('reports no error if it is closed between the poll and its turn', async () => {
    const socket = await open(directDgram(calls));
    const events: unknown[] = [];
    socket.on('message', (datagram) => events.push(datagram)).on('error', (error) => events.push(error));
    await sleep(1);
    void send(socket, socket, Uint8Array.of(0));
    setImmediate(() => socket.close());
    await once(socket, 'close');
    await sleep(1);
    expect(events).toEqual([]);
  });

  it('does not swallow what a listener throws', () => {
    const { status, stderr } = run(hearing("() => { throw new Error('of the ' + 'listener'); }"));
    expect([status, stderr]).toEqual([1, expect.stringContaining('of the listener')]);
  });

  it('calls its listeners in the context in which it was made', async () => {
    const context = new AsyncLocalStorage<string>();
    const socket = await context.run('made', () => open(directDgram(calls)));
    void send(socket, socket, Uint8Array.of(0));
    expect(await new Promise((resolve) => socket.on('message', () => resolve(context.getStore())))).toBe('made');
    context.disable();
  });

  it("falls back to Node's socket on request, or if no binary loads", () => {
    const code = "console.log(machineDgram() === await import('node:dgram'))";
    const runs = [run(code), run(code, { IRONKEEL_SOCKET: 'node' }), run(code, {}, ['--no-addons'])];
    expect(runs.map(({ stdout }) => stdout.trim())).toEqual(['false', 'true', 'true']);
  });
});
