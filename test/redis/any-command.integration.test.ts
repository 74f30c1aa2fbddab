/** Whatever a client sends to a gateway before either system, each command has one reply, and the node lives on. */
import { afterEach, expect, it } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { keyCommands } from '../../src/redis/commands.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { openGateway } from './kv-gateway.js';
import { command, RawClient } from './raw-client.js';
import { startGateways, stopGateways } from './rsm-gateways.js';

const ended: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ended.splice(0).reverse()) await end();
});

const systems = {
  ironrsm: async (): Promise<number> => {
    ended.push(stopGateways);
    return (await startGateways(1)).ports[0] as number;
  },
  ironkv: async (): Promise<number> => {
    const hosts = await LoopbackCluster.start(1);
    ended.push(async () => {
      expect(hosts.violations).toEqual([]);
      await hosts.stop();
    });
    const gateway = await openGateway(hosts, 0);
    ended.push(() => gateway.close());
    return gateway.port;
  },
};

const others =
  'MULTI EXEC DISCARD WATCH UNWATCH SCAN KEYS RENAME COPY EVAL EVALSHA SELECT INFO SENTINEL CLIENT HELLO'.split(' ');
const names = [...keyCommands.keys(), ...others, ...others];
const options = 'NX XX GET EX PX EXAT PXAT KEEPTTL GT PERSIST MATCH COUNT REPLACE'.split(' ');
const numbers = ['0', '1', '-1', '1.5', '1e9', '9'.repeat(16), '9'.repeat(19), `-${'9'.repeat(19)}`, '9'.repeat(400)];
const words = ['', 'a', 'b', 'c', '\x00\xff', '*', '[a', ...numbers];
const large = 'x'.repeat(70_000);
const script = 'return {KEYS, redis.pcall(unpack(ARGV))}';

it.each(Object.entries(systems))('%s', async (_, start) => {
  const port = await start();
  const random = new Random(7);
  const drawn = (): string => {
    const args = Array.from({ length: random.int(0, 5) }, () => random.pick(random.chance(0.3) ? options : words));
    if (random.chance(0.01)) args.push(large);
    const name = random.pick(names);
    return name === 'EVAL' ? command(name, script, '1', 'a', random.pick(names), ...args) : command(name, ...args);
  };
  const errors = new Set<string>();
  for (let round = 0; round < 60; round++) {
    const raw = new RawClient(port);
    raw.socket.write(Array.from({ length: 50 }, drawn).join('') + command('RESET') + command('QUIT'), 'latin1');
    const text = await raw.rest();
    expect(text.slice(-20)).toMatch(/\+RESET\r\n\+OK\r\n$/);
    for (const [error] of text.matchAll(/^-.*$/gm)) errors.add(error);
  }
  const broken = /unexpected reply|could not (read|decode)|cannot be (read|decoded)|was not executed|thread failed/;
  expect([...errors].filter((error) => broken.test(error))).toEqual([]);
  expect(errors.size).toBeGreaterThan(10);
});
