/** `status` while a new cluster waits for its last node. */
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from './command-line.js';

it('counts a node that is starting as one that answered', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const config = await bench.cluster(2);
  bench.startNode(config, 'a');
  const status = async (): Promise<string> => (await bench.run('status', '--config', config)).stderr;
  await expect.poll(status, { timeout: 30_000 }).toContain('no quorum: 1 of 2 nodes answered (1 still starting)');
}, 60_000);
