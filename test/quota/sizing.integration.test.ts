/** The deployment guide's example of sizing, on a real node that believes it is in that container. */
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { packedBytes } from '../../src/replication/shared/applications/kv-quota.js';
import { PipelinedClient } from '../redis/pipelined-client.js';
import { expectHealthy, startStore } from './processes.js';
import { peakMebibytes } from './resident.js';

const guide = readFileSync(new URL('../../docs/deploy.md', import.meta.url), 'utf8');
const [keys, keyBytes, valueBytes, counted, allowed, container] = /^For example, .* needs a container .*/m
  .exec(guide)[0]
  .replaceAll(',', '')
  .match(/\d+/g)
  .map(Number);

it.runIf(process.platform === 'linux')(
  "the guide's container holds what it allows for, and not much more",
  async () => {
    expect(Math.ceil((keys * packedBytes({ length: keyBytes }, { length: valueBytes })) / 2 ** 20)).toBe(counted);
    expect(allowed).toBe(Math.floor(1.5 * counted));
    expect(container).toBe(Math.max(6.4 * allowed, 4 * allowed + 224));
    const keysAllowed = (keys * allowed) / counted;
    const { nodes } = await startStore({
      system: 'ironrsm',
      application: 'kv',
      nodes: 1,
      // The heap that Node chooses in that container, and the limit that it reports there.
      execArgv: [
        `--max-old-space-size=${container / 2}`,
        '--max-semi-space-size=4',
        `--import=data:text/javascript,process.constrainedMemory=()=>${container}*2**20`,
      ],
    });
    const client = new PipelinedClient(nodes[0].respPort);
    onTestFinished(() => client.close());
    const pairOf = (n: number) => [String(n).padStart(keyBytes, '0'), 'v'.repeat(valueBytes)];
    let [stored, reply] = [0, '+OK'];
    while (reply === '+OK' && stored < 1.1 * keysAllowed) {
      reply = await client.ask('MSET', ...Array.from({ length: 500 }, (_, i) => pairOf(stored + i)).flat());
      if (reply === '+OK') stored += 500;
    }
    expect(reply).toMatch(/^-OOM /);
    expect(stored).toBeGreaterThanOrEqual(keysAllowed);
    expect(peakMebibytes(nodes[0])).toBeLessThan(container);
    expectHealthy(nodes);
  },
);
