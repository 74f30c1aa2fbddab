/** The data directories and snapshots of earlier releases open with everything that was in them. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { describe, expect, it, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { type AnySystem, recoveredState, type StoredCluster } from '../../bench/fixtures/expected.js';
import { versionedSystem } from '../../bench/fixtures/versioned-system.js';
import { readCounterexample } from '../../src/checks/counterexamples/counterexample.js';
import { loadCluster } from '../../src/cluster/registry/cluster-config.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { contextOf, toolsOf } from '../../src/cluster/registry/tool-context.js';
import type { StoreClient, StoreTool } from '../../src/define/tools/store.js';
import type { ActionRecord } from '../../src/host/action-record.js';
import { systemDisk } from '../../src/host/disk.js';
import * as ironkeel from '../../src/index.js';
import { originFile } from '../../src/node/storage/origin.js';
import { readSnapshot } from '../../src/node/storage/state-file.js';
import { firstPlace, stateFile } from '../../src/node/storage/wal-recovery.js';
import { readSnapshotsAt } from '../../src/operations/backup/backup-directory.js';
import type { SnapshotFile } from '../../src/operations/backup/snapshot-file.js';
import { readSnapshotFile } from '../../src/operations/backup/snapshots.js';
import { CounterClient } from '../../src/replication/client/client.js';
import { KvStoreClient } from '../../systems/ironkv/index.js';
import { KvClient, RsmClient } from '../../systems/ironrsm/index.js';
import { sized } from '../campaign-size.js';
import { expectedOf, inCi, jsonIn, must, rowsOf, unpackedFixtures } from './fixtures.js';
import { RecoveredCluster } from './recovered-cluster.js';

const clusters = rowsOf(({ clusters }) => clusters);
/** CI recovers every data directory, and restores the snapshots of these. */
const started = sized(inCi(clusters), clusters);
/** CI serves from the oldest fixtures, from one with monitors, and from those since 0.9.0. */
const served = sized(
  started.filter(({ release }) => release === '0.7.0-monitors' || !/^0\.[2-8]\./.test(release)),
  started,
);
const unabridged = { depth: null, maxArrayLength: null, maxStringLength: null };
const patient = { timeoutMs: 100_000 };

/**
 * The fixtures whose checkpoints hold monitors of today's modules. After a change of a monitored module or its protocol
 * version, those nodes adopt their state: add a fixture of its systems, and name it here.
 */
const monitored = ['0.6.0-monitor', '0.7.0-monitors'];
const neverAdopted = { mode: 'stop', since: { start: 1, step: 1 }, refusals: 0 };

const readsBack = async (
  store: KvClient | KvStoreClient | StoreClient,
  values: StoredCluster['values'] = {},
): Promise<void> => {
  const read = async (key: string) => {
    const value = must(await store.get(Buffer.from(key, 'latin1'), patient));
    return [key, value === null ? null : Buffer.from(value).toString('latin1')];
  };
  expect(Object.fromEntries(await Promise.all(Object.keys(values).map(read)))).toEqual(values);
  must(await store.set(Buffer.from('new'), Buffer.from('value'), patient));
};

/** Clients find what the release's clients were told, and the cluster takes a new write. */
const servesAll = async (cluster: RecoveredCluster, { system, values, count }: StoredCluster): Promise<void> => {
  if (system === 'ironkv') {
    const store = must(await KvStoreClient.open(cluster.clientOptions));
    await readsBack(store, values).finally(() => store.close());
  } else if (system === 'raftkvs') {
    const tool = (await toolsOf(cluster.loaded.system)).store as StoreTool;
    const context = { ...contextOf(cluster.loaded), socket: cluster.clientOptions };
    const store = must(await tool.open(context, patient.timeoutMs));
    await readsBack(store, values).finally(() => store.close());
  } else if (system === 'ironrsm') {
    const client = must(await RsmClient.open(cluster.clientOptions));
    try {
      if (count !== undefined) expect(must(await new CounterClient(client).increment(patient))).toBe(count + 1);
      else {
        const present = Object.values(values ?? {}).filter((value) => value !== null);
        await readsBack(new KvClient(client), values);
        expect(must(await new KvClient(client).size(patient))).toBe(present.length + 1);
      }
    } finally {
      await client.close();
    }
  }
};

describe('the data directories of an earlier release', () => {
  const pathOf = unpackedFixtures();

  it.each(clusters)('recover to the state that the release recovers: $release, $name', async (row) => {
    const { system } = await loadCluster(pathOf(row.release, row.config));
    for (const { directory, state } of row.nodes) {
      const recovered = await recoveredState(ironkeel, system as AnySystem, pathOf(row.release, directory));
      // A later state may have more fields. Maps are lists of entries here, so they must match exactly.
      expect(recovered, directory).toMatchObject(jsonIn(pathOf(row.release, state)));
    }
  });

  // The tests above replay these actions. Changing what one of them does needs the old rules (`versions.earlier`).
  it.each([
    [
      'ironrsm',
      `process enterNewView enterPhase2 truncate decide execute catchUp tellDigest nominate beginRound answerReads
       checkViewTimeout checkSuspicions handOver heartbeat checkProgress`,
    ],
    [
      'ironkv',
      'request open shard takeBack member answerStatus deliver ack expire bury introduce announce settle inform delegate',
    ],
    ['lock', 'accept answerAgain settle answerStatus grant resend ignore'],
    ['lockserv', 'enqueue pass take ask release'],
    ['lockserv-seqnum', 'enqueue pass take ask release'],
    ['primary-backup', 'propose answerRead resend commit store confirmAgain ignore'],
  ])('have write-ahead logs with most actions of %s', async (name, actions) => {
    const seen = new Set<string>();
    const release = '4e1366ef';
    const nodes = expectedOf[release]?.clusters?.flatMap((c) => (c.system === name ? c.nodes : [])) ?? [];
    for (const directory of nodes.map((node) => pathOf(release, node.directory)))
      for (const file of readdirSync(directory).filter((other) => other.endsWith('.journal')))
        for (const record of must(await ironkeel.inspectFile(join(directory, file))).records())
          for (const { action } of (record.actions ?? []) as readonly ActionRecord[]) seen.add(action);
    expect(seen).toEqual(new Set(actions.split(/\s+/)));
  });
});

describe('a cluster that starts on the data directories of an earlier release', () => {
  const pathOf = unpackedFixtures();

  it.concurrent.each(served)('serves what it held: $release, $name', async (row) => {
    const members = row.nodes.filter(({ end }) => end !== 'removed');
    const nodes = members.map(({ id, directory }) => [id, pathOf(row.release, directory)] as const);
    await RecoveredCluster.run(pathOf(row.release, row.config), nodes, async (cluster) => {
      await servesAll(cluster, row);
      await vi.waitFor(() => expect(cluster.stepsChecked).toBeGreaterThan(0), { timeout: 100_000 });
      if (monitored.includes(row.release)) expect(cluster.monitors).toEqual(nodes.map(() => neverAdopted));
    });
  });
});

describe('the format versions that are written only when needed', () => {
  const pathOf = unpackedFixtures();

  it.each(rowsOf(({ conditional }) => conditional && [conditional]))('open: $release', async (row) => {
    const system = versionedSystem(ironkeel, (await systemNamed('primary-backup')) as AnySystem);
    const state = row.state as object;
    expect(await recoveredState(ironkeel, system, pathOf(row.release, row.directory))).toMatchObject(state);
    const snapshot = must(readSnapshotFile(pathOf(row.release, row.snapshot)));
    expect([snapshot.facts.protocolVersion, ironkeel.toPlain(snapshot.state)]).toMatchObject([2, state]);

    const file = must(readCounterexample(jsonIn(pathOf(row.release, row.counterexample))));
    expect(file.run.systemOptions).toMatchObject({ unused: [1, 2] });
    const counterexamples = await (await systemNamed(file.system)).counterexamples();
    expect(must(await counterexamples.replay(file)).same).toBe(true);
  });
});

/** Builds with protocol version 2 rebase these fields to the moment at which they save a snapshot. */
const withoutClocks = ({ ends: _ends, ...state }: Record<string, unknown>): Record<string, unknown> => {
  if (state.upper !== undefined) return { ...state, upper: withoutClocks(state.upper as Record<string, unknown>) };
  const keeper = ['acceptor', 'control', 'raft'].find((part) => state[part] !== undefined);
  if (keeper === undefined) return state;
  const { clock: _clock, lastBatch: _lastBatch, ...rest } = state[keeper] as Record<string, unknown>;
  return { ...state, [keeper]: rest };
};

describe('the snapshots of an earlier release', () => {
  const pathOf = unpackedFixtures();

  const restores = async (row: (typeof clusters)[number], snapshots: readonly SnapshotFile[], name: string) => {
    const old = pathOf(row.release, row.config);
    const { system, application, nodes } = parse(readFileSync(old, 'utf8'));
    const file = `${old}.${name}.yaml`;
    const only = { id: 'n', address: '127.0.0.1:7001', group: nodes[0].group };
    writeFileSync(file, stringify({ cluster: name, system, application, nodes: [only] }));
    const loaded = await loadCluster(file);
    const [node] = loaded.config.nodes;
    const directory = `${file}.data`;
    const restoring = await loaded.system.snapshots?.();
    if (restoring === undefined || node === undefined) throw new Error(`${system} has no snapshots`);
    must(await restoring.restore(loaded.config, { node, directory, snapshots, lost: [] }));
    // The origin is never rewritten, so it would keep whatever the cluster deletes later.
    const holdsData = (name: string): boolean =>
      inspect(must(readSnapshot(systemDisk, join(directory, name))).state, unabridged).includes('lasting');
    if (existsSync(join(directory, originFile)) && row.values?.lasting !== undefined)
      expect([stateFile(firstPlace), originFile].map(holdsData)).toEqual([true, false]);
    await RecoveredCluster.run(file, [['n', directory]], (cluster) => servesAll(cluster, row));
  };

  it.each(started.filter(({ snapshots }) => snapshots))('restore a new cluster: $release, $name', async (row) => {
    const snapshots = (row.snapshots ?? []).map((file) => must(readSnapshotFile(pathOf(row.release, file))));
    for (const [i, { state, facts }] of snapshots.entries()) {
      const recovered = jsonIn(pathOf(row.release, row.nodes[i]?.state as string));
      // Groups have rebased their clocks from their first version on.
      const isRebased = facts.protocolVersion !== undefined || row.system === 'ironkv-replicated';
      expect(ironkeel.toPlain(state)).toMatchObject(isRebased ? withoutClocks(recovered) : recovered);
    }
    await restores(row, snapshots, 'new');
  });

  it.each(clusters.filter(({ backup }) => backup))('restore it from a network backup: $release, $name', (row) =>
    restores(row, must(readSnapshotsAt(pathOf(row.release, row.backup as string))), 'from-backup'),
  );
});
