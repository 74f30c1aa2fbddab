/** `--auto-join` on simulated disks and networks. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { steered } from '../../src/checks/simulator/steered.js';
import { SimulatedStore } from '../../src/checks/simulator/storage/simulated-store.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { JournalWriteError } from '../../src/host/journal/index.js';
import { ClusterSearch } from '../../src/node/bootstrap/cluster-search.js';
import { NodeStore } from '../../src/node/storage/node-store.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { autoJoiningNodes } from './auto-joining-nodes.js';

afterEach(() => vi.restoreAllMocks());

const all = [0, 1, 2];
const seeds = (count: number): readonly number[] => Array.from({ length: count }, (_, i) => i + 1);

it.for(['ironrsm', ...campaignOnly('raft', 'vard', 'ironkv-replicated')])(
  '%s passes every check with lost disks, partitions and power failures',
  { timeout: 600_000 },
  async (name) => {
    const system = steered(await (await systemNamed(name)).simulated(), { autoJoin: true });
    const refusals = vi.spyOn(ClusterSearch.prototype, 'refused');
    const rejoins = vi.spyOn(SimulatedStore.prototype, 'rejoinsIn');
    for (const seed of seeds(sized(1, 6))) {
      const { found, inconclusive } = await simulate(system, {
        seed,
        steps: sized(400, 800),
        nodes: name === 'ironkv-replicated' ? undefined : 3,
        faults: ['forget', 'partition', 'loss', 'restart', 'disk'],
        reboots: true,
        strengths: { forget: 1, partition: 0.5, reboot: 0.5 },
      });
      expect({ seed, found, inconclusive }).toEqual({ seed });
    }
    expect(refusals).toHaveBeenCalled();
    expect(rejoins).toHaveBeenCalled();
  },
);

describe.for(seeds(sized(1, 10)))('with seed %i', (seed) => {
  const running = async () => {
    const cluster = await autoJoiningNodes(seed);
    expect(cluster.reaches(() => all.every(cluster.votes))).toBe(true);
    return cluster;
  };

  it('a node that misses the end of the bootstrap stays a founding member', async () => {
    const { isolated, node, reaches, reboot, rejoined, votes } = await autoJoiningNodes(seed);
    const take = NodeStore.prototype.take;
    vi.spyOn(NodeStore.prototype, 'take').mockImplementationOnce(function (this: NodeStore<never>, birth) {
      isolated.add(2);
      take.call(this, birth);
    });
    expect(reaches(() => votes(0) && votes(1))).toBe(true);
    expect(node(2).store?.hasClusterId).toBe(false);
    reboot(2);
    isolated.clear();
    expect(reaches(() => votes(2))).toBe(true);
    expect(rejoined).toEqual([]);
  });

  it('a node rejoins after a partition, also when no peer has the bootstrap record any more', async () => {
    const { clusterIds, isolated, node, reaches, rejoined, votes, wipe } = await running();
    for (const i of [...all, 0]) {
      isolated.add(i);
      wipe(i);
      expect(reaches(() => node(i).begun, 300)).toBe(false);
      isolated.clear();
      expect(reaches(() => votes(i))).toBe(true);
      expect(reaches(() => !all.every(votes), 300)).toBe(false);
    }
    expect([clusterIds.size, rejoined]).toEqual([1, [...all, 0]]);
  });

  it('an empty majority neither founds a cluster behind a partition, nor votes after it', async () => {
    const { clusterIds, isolated, node, reaches, votes, wipe } = await running();
    isolated.add(2);
    wipe(0);
    wipe(1);
    expect(reaches(() => node(0).begun || node(1).begun, 2000)).toBe(false);
    isolated.clear();
    expect(reaches(() => votes(0) || votes(1), 1000)).toBe(false);
    expect([clusterIds.size, node(0).begun, node(1).begun]).toEqual([1, true, true]);
  });

  const crashedInRejoin = async () => {
    const cluster = await running();
    vi.spyOn(NodeStore.prototype, 'take').mockImplementationOnce(() => {
      throw new JournalWriteError('the power failed before the cluster ID was stored');
    });
    cluster.wipe(2);
    expect(cluster.reaches(() => cluster.node(2).diskFailed)).toBe(true);
    cluster.reboot(2);
    return cluster;
  };

  it('a node finishes a rejoin that a crash interrupted', async () => {
    const { clusterIds, reaches, votes } = await crashedInRejoin();
    expect([reaches(() => votes(2)), clusterIds.size]).toEqual([true, 1]);
  });

  it('a node that crashed in a rejoin prevents a bootstrap until its disk is empty too', async () => {
    const { clusterIds, reaches, wipe } = await crashedInRejoin();
    wipe(0);
    wipe(1);
    expect(reaches(() => clusterIds.size > 1, 2000)).toBe(false);
    wipe(2);
    expect(reaches(() => clusterIds.size > 1, 2000)).toBe(true);
  });
});
