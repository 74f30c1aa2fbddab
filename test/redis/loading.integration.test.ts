/** What a gateway of the Redis protocol answers while its node cannot serve: `LOADING`, as Redis while it loads. */
import { afterEach, describe, expect, it } from 'vitest';
import { StartupHold } from '../../src/network/ports/startup-hold.js';
import { keyCommands } from '../../src/redis/commands.js';
import { connectionLimits } from '../../src/redis/connection.js';
import { RespPort } from '../../src/redis/server.js';
import type { RespStore } from '../../src/redis/store.js';
import { rsmLoading } from '../../src/replication/host/first-quorum.js';
import { E } from '../../src/spec/prelude.js';
import { ballot, execute, heartbeat, LoneReplica, open } from '../ironrsm/lone-replica.js';
import { command, RawClient } from './raw-client.js';
import { unasked } from './unasked.js';

const ended: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ended.splice(0).reverse()) await end();
});

const takePort = async (limits = connectionLimits, hold?: StartupHold): Promise<RespPort> => {
  const taken = await RespPort.take({ host: '127.0.0.1', port: 0 }, limits, hold && { hold });
  if (E.isLeft(taken)) throw new Error(taken.left);
  ended.push(() => taken.right.close());
  return taken.right;
};

const client = ({ port }: RespPort): RawClient => {
  const raw = new RawClient(port);
  ended.push(() => raw.socket.destroy());
  return raw;
};

/** A store in which every value is `v`, and every key one of three. */
const storeOf = (more: Partial<RespStore> = {}): RespStore => ({
  ...{ keyBytesMax: 100, valueBytesMax: 1000 },
  session: () => ({
    request: (_command, settled) => {
      const value = Buffer.from('v');
      setImmediate(() => settled({ tag: 'outcome', outcome: { tag: 'value', value } }));
    },
    ...unasked,
    countKeys: async () => 3,
    close: () => undefined,
  }),
  sizeOf: () => 1,
  close: async () => undefined,
  ...more,
});

const starting = '-LOADING the node is starting\r\n';

describe('a port with a store', () => {
  const [served, refused] = ['$1\r\nv\r\n', '-LOADING the node is cut off'];

  it.each([
    ['refuses the commands of an unsharded store', false, [], refused],
    ['refuses the commands of a single group', true, ['g1'], refused],
    ['still serves if there are other groups', true, ['g1', 'g2'], served],
  ])('%s while its node is cut off', async (_, apart, members, reply) => {
    const port = await takePort();
    port.serve(storeOf({ apart }), () => ({ groups: { members } }));
    port.quorumChanged(false);
    await client(port).says(command('GET', 'k'), reply);
    port.quorumChanged(true);
    await client(port).says(command('GET', 'k'), served);
  });

  it('reports the quota as maxmemory', async () => {
    const port = await takePort();
    port.serve(storeOf(), () => ({ memory: { limitBytes: 4096, usedBytes: 100 } }));
    const raw = client(port);
    await raw.says(command('CONFIG', 'GET', 'maxmemory'), '*2\r\n$9\r\nmaxmemory\r\n$4\r\n4096\r\n');
    raw.socket.end(command('INFO', 'memory'));
    expect(await raw.rest()).toMatch(/used_memory:100\r\n.*maxmemory:4096\r\n/s);
  });
});

describe('a port that holds back the clients of a starting node', () => {
  it('answers probes at once, and commands on keys once it serves', async () => {
    const port = await takePort(connectionLimits, new StartupHold());
    const raw = client(port);
    await raw.says(command('PING') + command('GET', 'k') + command('PING'), starting);
    port.serve(storeOf());
    port.release();
    await raw.says('', '$1\r\nv\r\n+PONG\r\n');
  });

  it.each<[string, (hold: StartupHold, port: RespPort, raw: RawClient) => unknown]>([
    ['the hold expires', (hold) => hold.end('refusing')],
    ['the node stops', (_, port) => port.drain('the node is starting')],
    ['its client closes the connection', (_, __, raw) => raw.socket.end()],
  ])('refuses a waiting command when %s', async (_, happen) => {
    const hold = new StartupHold();
    const port = await takePort(connectionLimits, hold);
    const raw = client(port);
    await raw.says(command('PING') + command('SET', 'k', 'v'), starting);
    happen(hold, port, raw);
    expect(await raw.read(starting.length)).toBe(starting);
  });
});

describe('a port without a store', () => {
  it('answers LOADING to commands that need a store, and other commands normally', async () => {
    const raw = client(await takePort());
    for (const [name, { arity }] of keyCommands) {
      await raw.says(command(name, ...Array.from({ length: Math.abs(arity) - 1 }, () => 'k')), starting);
    }
    await raw.says(command('PING'), starting);
    await raw.says(command('PING', 'hi'), starting);
    await raw.says(command('DBSIZE'), starting);
    await raw.says(command('ECHO', 'hi'), '$2\r\nhi\r\n');
    await raw.says(command('SELECT', '0'), '+OK\r\n');
    await raw.says(command('CLIENT', 'SETNAME', 'me'), '+OK\r\n');
    await raw.says(command('CLIENT', 'GETNAME'), '$2\r\nme\r\n');
    await raw.says(command('CONFIG', 'GET', 'save'), '*2\r\n$4\r\nsave\r\n$0\r\n\r\n');
    // What is no command, or is written wrong, will not be better later.
    await raw.says(command('GET'), "-ERR wrong number of arguments for 'get' command\r\n");
    await raw.says(command('NONSENSE'), "-ERR unknown command 'NONSENSE', with args beginning with: \r\n");
    raw.socket.write(command('INFO') + command('HELLO', '3') + command('QUIT'));
    expect(await raw.rest()).toMatch(/\r\nloading:1\r\n[\s\S]*%7\r\n[\s\S]*\+OK\r\n$/);
  });

  it('says why the node cannot serve yet', async () => {
    const port = await takePort();
    const raw = client(port);
    await raw.says(command('GET', 'k'), starting);
    port.loading('the node waits for b, c');
    await raw.says(command('GET', 'k'), '-LOADING the node waits for b, c\r\n');
  });

  it('answers each command of a pipeline in order, even after the client half-closes', async () => {
    const raw = client(await takePort());
    const count = 2000;
    let sent = '';
    let answer = '';
    for (let n = 0; n < count; n++) {
      sent += command('INCR', 'n') + command('ECHO', String(n)) + command('PING');
      answer += `${starting}$${String(n).length}\r\n${n}\r\n${starting}`;
    }
    raw.socket.end(sent);
    expect(await raw.rest()).toBe(answer);
  });

  it('bounds its buffers for a client that does not read', async () => {
    const limits = { ...connectionLimits, heldBytesMax: 100_000 };
    const port = await takePort(limits);
    const raw = client(port);
    await raw.says(command('PING'), starting);
    raw.socket.pause();
    const echoed = command('ECHO', 'x'.repeat(10_000)) + command('GET', 'k');
    const count = 2000;
    raw.socket.write(echoed.repeat(count));
    // What the gateway does not read fills the system's own buffers, of some megabytes.
    await expect.poll(() => port.heldBytes, { timeout: 30_000 }).toBeGreaterThan(limits.heldBytesMax / 2);
    for (let looks = 0; looks < 30; looks++) {
      await new Promise((resolve) => setTimeout(resolve, 10));
      // One chunk of the socket, and one reply, on top.
      expect(port.heldBytes).toBeLessThan(limits.heldBytesMax + 200_000);
    }
    raw.socket.resume();
    const each = `$10000\r\n${'x'.repeat(10_000)}\r\n${starting}`;
    expect((await raw.read(each.length * count)) === each.repeat(count)).toBe(true);
  });
});

describe('a connection that was opened before there was a store', () => {
  it('switches to the store, even in the middle of a command', async () => {
    const port = await takePort();
    const [raw, cut] = [client(port), client(port)];
    await raw.says(command('CLIENT', 'SETNAME', 'me'), '+OK\r\n');
    const asked = command('GET', 'k');
    await cut.says(asked + asked.slice(0, 15), starting);
    port.serve(storeOf());
    await cut.says(asked.slice(15), '$1\r\nv\r\n');
    await raw.says(asked + command('PING') + command('DBSIZE'), '$1\r\nv\r\n+PONG\r\n:3\r\n');
    await raw.says(command('CLIENT', 'GETNAME'), '$2\r\nme\r\n');
    raw.socket.write(command('INFO') + command('QUIT'));
    expect(await raw.rest()).toContain('\r\nloading:0\r\n');
    // The limits are the store's now.
    const tooLarge = '-ERR VALUE_TOO_LARGE: the value is longer than the limit of 1000 bytes\r\n';
    await cut.says(command('SET', 'k', 'x'.repeat(70_000)), tooLarge);
  });
});

describe('a store that is not ready yet', () => {
  it('receives no commands until it is ready, and reports why', async () => {
    let why: string | undefined = 'half of it is there';
    let sessions = 0;
    const ready = storeOf();
    const session = () => {
      sessions++;
      return ready.session();
    };
    const port = await takePort();
    port.serve(storeOf({ session, loading: () => why }));
    const raw = client(port);
    const asked = command('GET', 'k') + command('PING') + command('DBSIZE');
    await raw.says(asked, '-LOADING half of it is there\r\n'.repeat(3));
    expect(sessions).toBe(0);
    why = undefined;
    await raw.says(asked, '$1\r\nv\r\n+PONG\r\n:3\r\n');
    expect(sessions).toBe(1);
  });
});

describe('a replica of IronRSM', () => {
  const view = ballot(1, 0);

  it('is loading until a majority has responded, even if nothing was executed yet', () => {
    const lone = new LoneReplica();
    expect(rsmLoading(lone.host)).toBe('the replica is waiting for a majority');
    lone.take(1, heartbeat(view));
    expect(rsmLoading(lone.host)).toBe('the replica is waiting for a majority');
    lone.take(2, heartbeat(view));
    expect(rsmLoading(lone.host)).toBeUndefined();
  });

  it('is loading until it reaches the position that a majority first reported, and never again', () => {
    const lone = new LoneReplica();
    lone.take(0, heartbeat(view, { opsComplete: 2 }));
    expect(rsmLoading(lone.host)).toBe('the replica is catching up: it has executed 0 of 2 operations');
    // What is executed meanwhile does not count: a busy cluster is always a little ahead.
    lone.take(2, heartbeat(view, { opsComplete: 5 }));
    lone.decide(0, open());
    expect(rsmLoading(lone.host)).toBe('the replica is catching up: it has executed 1 of 2 operations');
    lone.decide(0, execute(1));
    expect(rsmLoading(lone.host)).toBeUndefined();
    lone.take(2, heartbeat(view, { opsComplete: 9 }));
    expect(rsmLoading(lone.host)).toBeUndefined();
  });
});

describe('a port that is drained', () => {
  it('answers accepted commands, refuses later ones as not executed, and closes each connection', async () => {
    const port = await takePort();
    let answer = (): void => undefined;
    const asked = new Promise<void>((resolve) => {
      const session = storeOf().session;
      port.serve(
        storeOf({
          session: () => ({
            ...session(),
            request: (_command, settled) => {
              answer = () => settled({ tag: 'outcome', outcome: { tag: 'value', value: Buffer.from('late') } });
              resolve();
            },
          }),
        }),
      );
    });
    const [busy, idle, open] = [client(port), client(port), client(port)];
    await idle.says(command('PING'), '+PONG\r\n');
    await open.says(command('MULTI') + command('GET', 'k'), '+OK\r\n+QUEUED\r\n');
    busy.socket.write(command('GET', 'k'));
    await asked;
    const drained = port.drain('the node is stopping');
    expect(await idle.rest()).toBe('');
    expect(await open.rest()).toBe('');
    answer();
    expect(await busy.rest()).toBe('$4\r\nlate\r\n');
    await drained;
    const late = client(port);
    expect(await late.rest()).toBe('');
  });
});
