/** A restore from one replica's data and the others' logs equals a restore from their whole states. */
import { expect, it } from 'vitest';
import type { AnySystem } from '../../bench/fixtures/expected.js';
import { noFaults } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { E, toPlain } from '../../src/index.js';
import type { PortableSnapshots, ReplicaSnapshots } from '../../src/node/storage/snapshot-parts.js';
import { executedIn, loadOneCopy } from '../../src/operations/backup/one-copy.js';
import type { SnapshotFile } from '../../src/operations/backup/snapshot-file.js';
import { campaignOnly, sized } from '../campaign-size.js';

it.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos', 'ironkv-replicated')])(
  'in the simulated backups of %s',
  { timeout: 300_000 },
  async (name) => {
    const system = await ((await systemNamed(name)) as AnySystem).simulated();
    const { trace } = system.definition.refinement;
    const replicas = system.snapshots?.replicas as ReplicaSnapshots<unknown>;
    const portable = system.snapshots?.portable as PortableSnapshots<unknown>;
    let logs = 0;
    const exported: typeof portable.exported = (initial, then, was, lost) => {
      // Among equals, the last replica holds the data here, and the first one in a restore from whole states.
      const byProgress = then.toSorted((a, b) => executedIn(a.state, replicas) - executedIn(b.state, replicas));
      const files = then.map(({ index, state }) => {
        const holder = byProgress.findLast((other) => was.nodes[other.index]?.group === was.nodes[index]?.group);
        const isLog = holder?.index !== index;
        logs += Number(isLog);
        const facts = { nodes: was.nodes, node: was.nodes[index]?.id, ...(isLog && { dataIn: {} }) };
        return { path: `${index}`, facts, state: trace.strip(isLog ? replicas.withoutData(initial, state) : state) };
      });
      const loaded = loadOneCopy(files as SnapshotFile[], replicas, {});
      if (E.isLeft(loaded)) throw new Error(loaded.left);
      const shared = loaded.right
        .map(({ path, state }) => ({ index: Number(path), state: trace.restore(initial, state) }))
        .sort((a, b) => a.index - b.index);
      const whole = then.map(({ index, state }) => ({ index, state: trace.restore(initial, trace.strip(state)) }));
      expect(toPlain(portable.exported(initial, shared, was, lost))).toEqual(
        toPlain(portable.exported(initial, whole, was, lost)),
      );
      return portable.exported(initial, then, was, lost);
    };
    const watched = { ...system, snapshots: { ...system.snapshots, portable: { ...portable, exported } } };
    const strengths = { ...noFaults(), loss: 0.3, delay: 0.5, partition: 0.5 };
    const logsMin = sized(5, 40);
    for (let seed = 1; seed < 100 && logs < logsMin; seed++)
      expect(
        (await simulate(watched, { seed, steps: 1000, nodes: undefined, faults: [], strengths })).found,
      ).toBeUndefined();
    expect(logs).toBeGreaterThanOrEqual(logsMin);
  },
);
