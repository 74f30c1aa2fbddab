/** Commands that read a key before they write, while other clients write it too. */
import { setTimeout } from 'node:timers/promises';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import type { RespStore, StoreSession } from '../../src/redis/store.js';
import type { StartedReplica } from '../ironrsm/loopback-replicas.js';
import { PipelinedClient, type Value, type Words } from './pipelined-client.js';
import { openGateway, startGateways, stopGateways } from './rsm-gateways.js';

afterEach(stopGateways);

const connect = (port: number): PipelinedClient => {
  const client = new PipelinedClient(port);
  onTestFinished(() => client.close());
  return client;
};

const lines = (...all: readonly string[]): Words[] => all.map((line) => line.split(' '));
const array = (...items: readonly Value[]): Value => ({ type: '*', items });

/** A gateway that awaits `beforeCommit` between reading and committing, and a client of another gateway. */
const startRacing = async (beforeCommit: (rival: PipelinedClient, commits: number) => unknown) => {
  const { cluster, ports } = await startGateways(1);
  const rival = connect(ports[0] as number);
  let commits = 0;
  const delayed = (store: RespStore): RespStore => ({
    ...store,
    session: () => {
      const session = store.session();
      const all: StoreSession['all'] = async (commands, conditions, settled) => {
        if (commands.length > 0 && conditions.length > 0) await beforeCommit(rival, ++commits);
        session.all(commands, conditions, settled);
      };
      return { ...session, all };
    },
  });
  const port = await openGateway(cluster, cluster.started[0] as StartedReplica, delayed);
  return { port, client: connect(port), rival };
};

it('loses no INCRBYFLOAT of many clients, and rounds each as Redis does', async () => {
  const [port] = (await startGateways(1)).ports as [number];
  const tenTimes = (key: string): Words[] => Array(10).fill(['INCRBYFLOAT', key, '100.1']);
  const clients = Array.from({ length: 10 }, () => connect(port));
  const concurrent = await Promise.all(clients.map((client) => client.send(tenTimes('shared'))));
  const serial = await connect(port).send(clients.flatMap(() => tenTimes('own')));
  expect(concurrent.flat().sort()).toEqual(serial.sort());
});

it('completes INCRBYFLOAT of integers even if another gateway wins every race', async () => {
  let rivalIncrements = 0;
  const { client } = await startRacing((rival) => {
    rivalIncrements++;
    return rival.ask('INCR', 'n');
  });
  expect(await client.ask('INCRBYFLOAT', 'n', '100')).toBe(`$${rivalIncrements + 100}`);
  expect(rivalIncrements).toBeGreaterThan(1);
});

it('rounds INCRBYFLOAT as Redis does, however many races it loses', async () => {
  const { client } = await startRacing((rival, commits) => commits <= 8 && rival.ask('SET', 'n', `${1008 - commits}`));
  expect(await client.ask('INCRBYFLOAT', 'n', '0.1')).toBe('$1000.09999999999999998');
});

it('retries a transaction if a key that it only reads changes', async () => {
  const { client, rival } = await startRacing((other, commits) => commits === 1 && other.ask('SET', 'a', '5'));
  await rival.ask('SET', 'a', '1');
  const replies = await client.send(lines('WATCH w', 'MULTI', 'INCR a', 'RENAME a b', 'INCR c', 'EXEC', 'MGET a b c'));
  expect(replies.slice(-2)).toEqual([array(':6', '+OK', ':1'), array('null $', '$6', '$1')]);
});

it('aborts that transaction if a watched key changes', async () => {
  const { client, rival } = await startRacing((other) => other.ask('SET', 'w', 'x'));
  await rival.ask('SET', 'a', '1');
  const replies = await client.send(lines('WATCH w', 'MULTI', 'RENAME a b', 'EXEC', 'MGET a b'));
  expect(replies.slice(-2)).toEqual(['null *', array('$1', 'null $')]);
});

it('passes the turn on when a connection closes during its turn', async () => {
  let isStalled = false;
  const { port, rival } = await startRacing((other, commits) => {
    if (commits === 1) return other.ask('SET', 'a', 'new');
    if (commits > 2) return undefined;
    isStalled = true;
    return new Promise(() => undefined);
  });
  await rival.ask('SET', 'a', 'old');
  const leaving = new PipelinedClient(port);
  const unanswered = leaving.ask('RENAME', 'a', 'b').catch(() => 'disconnected');
  await expect.poll(() => isStalled, { timeout: 60_000 }).toBe(true);
  const copied = connect(port).send(lines('COPY a c', 'GET c'));
  leaving.reset();
  expect([await unanswered, await copied]).toEqual(['disconnected', [':1', '$new']]);
});

it('executes nothing of a transaction that would make too many copies of a growing value', async () => {
  const client = connect((await startGateways(1)).ports[0] as number);
  const rounds = Array(70).fill(['APPEND a x', 'COPY a b REPLACE']).flat();
  const replies = await client.send(lines('MULTI', 'SETRANGE a 1000000 x', ...rounds, 'EXEC', 'EXISTS a b'));
  expect(replies.slice(-2)).toEqual([expect.stringMatching(/^-ERR the transaction would copy more data/), ':0']);
});

it('judges a queued date by the time of EXEC', async () => {
  const client = connect((await startGateways(1)).ports[0] as number);
  const dateMs = Date.now() + 300;
  await client.send(lines('MULTI', `SET a 1 PXAT ${dateMs}`, 'EXISTS a'));
  while (Date.now() <= dateMs) await setTimeout(50);
  expect(await client.ask('EXEC')).toEqual(array('+OK', ':0'));
});

it('writes nothing to database 0 after a queued SELECT of another database', async () => {
  const client = connect((await startGateways(1)).ports[0] as number);
  const replies = await client.send(lines('MULTI', 'SELECT 1', 'SET a 1', 'EXEC', 'SET a 2', 'SELECT 0', 'GET a'));
  const refused = expect.stringMatching(/^-ERR DB index is out of range/);
  expect(replies.slice(3)).toEqual([array(refused, refused), refused, '+OK', 'null $']);
});
