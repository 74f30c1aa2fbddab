/** A replica whose machine makes it answer otherwise than the others: real nodes, one of them with another counter. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CounterClient } from '../../src/replication/client/client.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { RsmClient } from '../../systems/ironrsm/index.js';
import { Bench, logLines, type Running } from '../cli/command-line.js';
import { beforeEffects } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** The module of a counter that adds `by`, as it was drawn when it was built, say. */
const moduleOf = ({ by = 1, version = 1 }): string => `export default {
  name: 'counts', version: ${version}, initial: 0,
  apply: (n) => {
    const reply = new Uint8Array(8);
    new DataView(reply.buffer).setBigUint64(0, BigInt(n + ${by}));
    return { state: n + ${by}, reply };
  },
};`;

/** Three replicas, of which c has another module. */
const start = async (odd: string): Promise<readonly Running[]> => {
  bench.file('counter.mjs', moduleOf({}));
  bench.file('odd.mjs', odd);
  const config = await bench.cluster(3, 'system: ironrsm\napplication: ./counter.mjs\n');
  const other = bench.file('other.yaml', readFileSync(config, 'utf8').replace('counter.mjs', 'odd.mjs'));
  return [config, config, other].map((file, i) => bench.startNode(file, 'abc'[i], ...beforeEffects));
};

describe('a replica with another version of the application', () => {
  it('is refused, and both sides name what differs', async () => {
    const [a, b, odd] = await start(moduleOf({ version: 2 }));
    const { code, stderr } = (await odd?.ended) ?? {};
    expect(code).toBe(2);
    expect(stderr).toMatch(/application/);
    await Promise.all([a, b].map((node) => node?.printed('"event":"differs"')));
  });
});

describe('a replica whose counter diverges from the others', () => {
  it('stops and names the batch after which it diverged, while the others continue, and can rejoin', async () => {
    const nodes = await start(moduleOf({ by: 2 }));
    const odd = nodes[2] as Running;
    await Promise.all(nodes.map((node: Running) => node.printed('"event":"ready"')));
    const replicas = nodes.map((node) => endPoint(/127\.0\.0\.1:\d+/.exec(node.stderr)?.[0] ?? ''));
    const opened = await RsmClient.open({ cluster: 'test', replicas });
    if (E.isLeft(opened)) throw new Error(opened.left);
    const client = new CounterClient(opened.right);
    let ended = false;
    void odd.ended.then(() => {
      ended = true;
    });
    let count = 0;
    while (!ended) {
      const counted = await client.increment({ timeoutMs: 30_000 });
      expect(counted).toEqual(E.right(++count));
    }
    const { code, stderr } = await odd.ended;
    expect(code).toBe(1);
    expect(JSON.stringify(logLines(stderr))).toMatch(/STATE_DIFFERS: after \d+ batches/);
    expect(await client.increment({ timeoutMs: 30_000 })).toEqual(E.right(count + 1));
    await opened.right.close();
    await bench.startNode(join(bench.folder, 'cluster.yaml'), 'c').printed('"event":"ready"');
  });
});
