/** The Redis gateway of a real node whose peers are gone. */
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../src/harness/processes/process-cluster.js';
import { sized } from '../campaign-size.js';
import { command, RawClient } from './raw-client.js';

const patiently = { timeout: 60_000 };

it.each(sized(['raft'], ['raft', 'ironrsm', 'wormpaxos']))('%s refuses commands without a quorum', async (system) => {
  const options = { system, name: 'quorum', application: 'kv', nodes: 3, durable: true, resp: true };
  const cluster = await ProcessCluster.start({ ...options, check: 'inline' });
  onTestFinished(async () => void (await cluster.stop()));
  const [survivor, ...peers] = cluster.nodes;
  const increment = (): Promise<string> => {
    const client = new RawClient(survivor.respPort ?? 0);
    client.socket.write(command('INCR', 'k'));
    return client.line().finally(() => client.socket.destroy());
  };
  await expect.poll(increment, patiently).toBe(':1');
  await Promise.all(peers.map((peer) => peer.end('SIGKILL')));
  await expect.poll(() => survivor.log().map(({ event }) => event), patiently).toContain('quorumLost');
  expect(await increment()).toMatch(/^-LOADING the node cannot reach a quorum/);
  await Promise.all(peers.map((peer) => cluster.restart(peer)));
  await expect.poll(increment, patiently).toBe(':2');
});
