/**
 * The same bytes to a redis-server and to gateways before both systems: the answers are the same, or another one for a
 * stated reason.
 */
import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { RespGateway } from '../../src/redis/server.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { openGateway } from './kv-gateway.js';
import { command } from './raw-client.js';
import { type RedisCase, redisCases } from './redis-cases.js';
import { type RedisServer, startRedisServer, redisServerVersion as version } from './redis-server.js';
import { startGateways, stopGateways } from './rsm-gateways.js';

const isInstalled = version > 0;

/** What comes last in each exchange, unless the connection is ended before. */
const last = 'that was all';

/** Before Redis 8 the error for a command that there is not goes on though there are no arguments to tell. */
const asToday = (answer: string): string => answer.replaceAll(', with args beginning with: \r\n', '\r\n');

/** All that is answered on a connection of its own, up to the end. */
const exchanged = (place: number | string, sent: string): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = typeof place === 'string' ? connect(place) : connect(place, '127.0.0.1');
    let text = '';
    const end = (how: string): void => {
      socket.destroy();
      resolve(asToday(text + how));
    };
    socket.on('data', (data) => {
      text += data.toString('latin1');
      if (text.includes(last)) end('');
    });
    socket.on('end', () => end('<closed>'));
    socket.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'ECONNRESET' ? end('<closed>') : reject(error),
    );
    socket.write(sent + command('ECHO', last), 'latin1');
  });

describe.skipIf(!isInstalled)(
  `a redis-server and gateways${isInstalled ? '' : ' (redis-server is not installed)'}`,
  () => {
    let server: RedisServer;
    let hosts: LoopbackCluster | undefined;
    let gateway: RespGateway | undefined;
    let ports: readonly number[] = [];

    beforeAll(async () => {
      server = await startRedisServer();
      hosts = await LoopbackCluster.start(1);
      gateway = await openGateway(hosts, 0);
      ports = [gateway.port, ...(await startGateways(1)).ports];
    });

    afterAll(async () => {
      await server.stop();
      await gateway?.close();
      expect(hosts?.violations).toEqual([]);
      await hosts?.stop();
      await stopGateways();
    });

    const isOfToday = ({ since = 0, until = Infinity }: RedisCase): boolean => since <= version && version <= until;

    it.for(redisCases.filter((one) => !isOfToday(one)))('$name', (_, { skip }) => skip('another version of Redis'));

    it.each(redisCases.filter(isOfToday))('$name', async ({ sent, differs, isResp3 }) => {
      // The reply to HELLO names the server, so it is cut off.
      const ask = async (place: number | string): Promise<string> =>
        isResp3 === true
          ? (await exchanged(place, command('HELLO', '3') + sent)).replace(
              /^%7.*?modules\r\n(?:\*0|.*?args\r\n\*0)/s,
              '',
            )
          : exchanged(place, sent);
      const answer = await ask(server.socket);
      for (const port of ports) {
        const told = await ask(port);
        if (differs === undefined) expect(told).toBe(answer);
        // What becomes the same must leave the list.
        else expect(told).not.toBe(answer);
      }
    });
  },
);
