/** The `ready` event of a node with a Redis gateway. */
import { expect, onTestFinished, test } from 'vitest';
import { campaignOnly } from '../campaign-size.js';
import { patiently } from '../etcd/client.js';
import { tcpPorts } from '../etcd/processes.js';
import { startStore } from '../quota/processes.js';
import { command, RawClient } from './raw-client.js';

test.each([
  { system: 'ironrsm', application: 'kv' },
  ...campaignOnly({ system: 'ironkv-replicated', groups: ['g', 'g'] }, { system: 'raft', application: 'kv' }),
])('a restarted node of $system logs ready only once its gateway executes commands', async (options) => {
  const ports = await tcpPorts(2);
  const serveFlags = (index: number): readonly string[] => ['--resp', String(ports[index])];
  const cluster = await startStore({ ...options, nodes: 2, resp: false, serveFlags });
  const ask = (...words: readonly string[]): Promise<string> => {
    const client = new RawClient(ports[0] ?? 0);
    onTestFinished(() => void client.socket.destroy());
    client.socket.write(command(...words));
    return client.line();
  };
  const [first, second] = [cluster.node('r1'), cluster.node('r2')];
  await first.end('SIGKILL');
  second.pause();
  const restarted = cluster.restart(first);
  await expect.poll(() => first.logTail(20), patiently).toContain('the gateway serves no clients yet');
  expect(await ask('PING')).toMatch(/^-LOADING/);
  expect(await ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'quota')).toBe('*-1');
  expect(first.log().filter(({ event }) => event === 'ready')).toHaveLength(1);
  second.resume();
  await restarted;
  expect([await ask('PING'), await ask('SET', 'k', 'v')]).toEqual(['+PONG', '+OK']);
});
