/** How a measurement ends its cluster (src/tools/bench/measure.ts). */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { measured } from '../../src/tools/bench/measure.js';
import { Tally } from '../../src/tools/bench/tally.js';
import { graceMsDefault } from '../../src/tools/processes/node-process.js';
import { type ProcessCluster, totalsOf } from '../../src/tools/processes/process-cluster.js';

/** Measures a cluster of one node, as large as this process, which needs so long to stop. */
const measure = (node: { readonly gone: boolean; readonly stopsAfterMs: number }) => {
  const tally = new Tally();
  const cluster = {
    nodes: [{ id: 'r1', pid: process.pid, gone: node.gone }],
    totals: async () => totalsOf([]),
    stop: async (graceMs = graceMsDefault) => {
      const isKilled = node.gone || graceMs < node.stopsAfterMs;
      return [{ id: 'r1', exit: isKilled ? { code: null, signal: 'SIGKILL' } : { code: 0 }, lastWords: '' }];
    },
  };
  const load = { measure: () => tally.start(), result: () => tally.result(), close: async () => undefined };
  return measured(cluster as unknown as ProcessCluster, load, { seconds: 0, warmUpSeconds: 0 });
};

it.runIf(existsSync('/proc/self/status'))('waits longer for a node with more data', async () => {
  expect(await measure({ gone: false, stopsAfterMs: graceMsDefault + 1000 })).toMatchObject({ exits: [0] });
});

it('distinguishes a node that was too slow to stop from a node that had already exited', async () => {
  await expect(measure({ gone: false, stopsAfterMs: Infinity })).rejects.toThrow('r1 did not stop cleanly within');
  await expect(measure({ gone: true, stopsAfterMs: 0 })).rejects.toThrow('r1 exited unexpectedly');
});
