/** `ghost`: variables that only the checks see. */
import { describe, expect, it } from 'vitest';
import { store } from '../../examples/handlers-store.js';
import { faultsOf } from '../../src/checks/simulator/faults/faults-of-network.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { ghost, seqNum } from '../../src/define/transformers/index.js';
import { busy } from '../../src/protocol/network.js';
import { everyHost } from '../../src/refinement/cluster/cluster.js';
import { expectGood } from '../checks/explorer/good-exploration.js';
import { explored, firstFound, goodRuns, runOf } from './runs.js';

const rule = 'a node has heard only of writes that packets carried to it';

/** The ghost is the most writes that a node has done or been told of. A packet carries its sender's, less `lag`. */
const haunted = (lag: number) =>
  ghost(store, {
    init: () => 0,
    step: (known, { after, carried }: { after: { state: { writes: number } }; carried: number | undefined }) =>
      Math.max(known, after.state.writes, carried ?? 0),
    packet: (known, { message }) => (message.tag === 'announce' ? known - lag : undefined),
    invariants: ({ ofNode }) => [
      everyHost(rule, 'test', ({ state }, host, cluster) =>
        state.announced <= ofNode(cluster, host) ? undefined : { host, known: ofNode(cluster, host) },
      ),
    ],
  });

describe('ghosts on nodes and packets', () => {
  it('reach the invariants in the simulator, also under another transformer', async () => {
    expect((await goodRuns(await haunted(0).simulated(), 2, faultsOf(busy))).message).toBeGreaterThan(0);
    expect((await firstFound(await haunted(1).simulated(), []))?.rule).toBe(rule);
    expect((await firstFound(await seqNum(haunted(1)).simulated(), []))?.rule).toBe(rule);
  });

  it('reach them in the model checker', async () => {
    expectGood(await explored(haunted(0), 'handlers-store', [2]));
    expect((await explored(haunted(1), 'handlers-store', [2])).found[0]?.rule).toBe(rule);
  });

  it('change nothing that a node does, sends or stores', async () => {
    const run = runOf(3, faultsOf(busy));
    const [bare, withGhosts] = [await store.simulated(), await haunted(0).simulated()];
    expect((await simulate(withGhosts, run)).traceHash).toBe((await simulate(bare, run)).traceHash);
    expect(haunted(0).name).toBe(store.name);
    expect(haunted(0).parts.protocol).toBe(store.parts.protocol);
  });
});
