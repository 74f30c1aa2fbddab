/** A checkpoint may hold a state transfer. A restart must load each copy of the store once, and in its compact form. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { initialState } from '../../src/etcd/store/state.js';
import { systemDisk } from '../../src/host/disk.js';
import { readSnapshot, writeSnapshot } from '../../src/node/storage/state-file.js';
import { BytesMap } from '../../src/protocol/maps/bytes-map.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { LocalStore } from '../etcd/local-store.js';
import { judgedCluster, replicas } from './judged-cluster.js';

const reloaded = (state: unknown, model: unknown) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeSnapshot(systemDisk, join(directory, 'state'), {}, state);
  return readSnapshot(systemDisk, join(directory, 'state'), undefined, model).right.state;
};

/** The states of a sender and its receiver, before and after a checkpoint. */
const inTransfer = async (engine: string, version?: number) => {
  const { definition, nodes, stopped, ask, run, isTransferring } = await judgedCluster(
    engine,
    { pieceBytesMax: 1024, retainBytesMax: 4096 },
    version,
  );
  const { strip, restore } = definition.refinement.trace;
  const initial = nodes[0].judge.state;
  stopped.add(replicas[2]);
  for (let i = 0; i < 24; i++) {
    ask({ tag: 'set', key: Buffer.from(`k${i}`), value: new Uint8Array(50_000), when: 'always' });
    run(200);
  }
  stopped.clear();
  for (let i = 0; i < 200 && !isTransferring(replicas[2]); i++) run();
  const states = nodes.filter(({ me }) => isTransferring(me)).map(({ judge }) => judge.state);
  expect(states).toHaveLength(2);
  const loaded = (state: unknown) => restore(state, reloaded(strip(state), strip(initial)));
  for (const state of states) expect(equalValues(strip(loaded(state)), strip(state))).toBe(true);
  return { sender: states[0], receiver: states[1], loaded, strip };
};

it('Raft loads both snapshots compactly', async () => {
  const { sender, receiver, loaded } = await inTransfer('raft');
  expect(loaded(sender).raft.outbound.app.values).toBeInstanceOf(BytesMap);
  expect(loaded(receiver).raft.inbound.app.values).toBeInstanceOf(BytesMap);
});

it('IronRSM loads both snapshots compactly, and a shared one once', async () => {
  const { sender, receiver, loaded } = await inTransfer('ironrsm');
  expect(loaded(receiver).transfer.inbound.app.values).toBeInstanceOf(BytesMap);
  const { outbound, outboundApps } = sender.transfer;
  const shared = {
    outbound: outbound.set('other', outbound.get(replicas[2])),
    outboundApps: outboundApps.set('other', outboundApps.get(replicas[2])),
  };
  const apps = loaded({ ...sender, transfer: { ...sender.transfer, ...shared } }).transfer.outboundApps;
  expect(apps.get(replicas[2]).values).toBeInstanceOf(BytesMap);
  expect(equalValues(apps.get(replicas[2]), outboundApps.get(replicas[2]))).toBe(true);
  expect(apps.get('other')).toBe(apps.get(replicas[2]));
});

it('keeps the form that 0.5.0 reads until protocol version 6', async () => {
  const { sender, strip } = await inTransfer('ironrsm', 5);
  expect(strip(sender).transfer).toBe(sender.transfer);
});

it('packs the versions of an etcd store in transit', () => {
  const store = new LocalStore();
  store.put('k');
  const { inbound } = reloaded(
    { app: initialState, inbound: { app: store.state } },
    { app: initialState, inbound: null },
  );
  expect(inbound.app.live.asStored().get('k')).toBeTypeOf('string');
  expect(equalValues(inbound.app, store.state)).toBe(true);
});
