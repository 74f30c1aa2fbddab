/** Clients that share a socket, and with it its seals, while the processes of their cluster end and come back. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { E } from '../../src/spec/prelude.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { KvClient, RsmClient } from '../../systems/ironrsm/index.js';

const timeoutMs = 60_000;

it('clients on one socket with keys lose and repeat nothing while each replica is killed and started again', async () => {
  const options = { name: 'shared', nodes: 3, application: 'kv', check: 'inline', keys: true, durable: true } as const;
  const cluster = await ProcessCluster.start({ system: 'ironrsm', ...options });
  onTestFinished(async () => void (await cluster.stop()));
  const opened = await RsmClient.open({ cluster: cluster.name, replicas: cluster.replicas, keys: cluster.keys });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const clients: RsmClient[] = [];
  const counts: number[] = [];
  const loops: Promise<void>[] = [];
  const wrong: unknown[] = [];
  let isOver = false;
  const end = async (): Promise<void> => {
    isOver = true;
    await Promise.all(loops);
    await Promise.all(clients.map((client) => client.close()));
  };
  onTestFinished(end);

  /** Counts a key of its own up by a step of its own, so that an answer in the wrong hands shows. */
  const count = async (client: RsmClient): Promise<void> => {
    const step = clients.push(client);
    const kv = new KvClient(client);
    counts.push(0);
    for (let i = 1; !isOver && wrong.length === 0; i++) {
      const answer = await kv.add(Buffer.from(`key ${step}`), step, { timeoutMs });
      if (E.isLeft(answer) || answer.right !== i * step) wrong.push({ step, i, answer });
      counts[step - 1] = i;
    }
  };
  const allGoOn = async (): Promise<void> => {
    const before = [...counts];
    const haveGoneOn = (): boolean => wrong.length > 0 || before.every((was, n) => (counts[n] ?? 0) >= was + 10);
    await vi.waitUntil(haveGoneOn, { timeout: timeoutMs });
    expect(wrong).toEqual([]);
  };

  loops.push(count(opened.right));
  for (const node of [...cluster.nodes]) {
    await allGoOn();
    await node.end('SIGKILL');
    // These begin on a socket whose seal with one replica is dead.
    for (const ordered of [false, true, false, true]) loops.push(count(opened.right.another({ ordered })));
    // From the second round on, no answer comes without the replica that came back before.
    await allGoOn();
    await cluster.restart(node);
  }
  await allGoOn();
  await end();
  expect(wrong).toEqual([]);
  expect((await cluster.totals()).violations).toBe(0);
}, 300_000);
