/** How a node writes compact files, and recovers from them, on a simulated disk. */
import { describe, expect, it } from 'vitest';
import { goodManners, SimulatedDisk } from '../../src/checks/simulator/storage/simulated-disk.js';
import { JournalReader, JournalWriter } from '../../src/host/journal/index.js';
import type { StepRecord } from '../../src/host/step/step-io.js';
import { E, endPoint, type HostTypes, O, PersistentMap, type SystemDefinition } from '../../src/index.js';
import { codecOf } from '../../src/network/codec/message-codec.js';
import { schema } from '../../src/network/codec/schema.js';
import { DurableNode, type DurableParts } from '../../src/node/storage/durable-node.js';
import { NodeStore } from '../../src/node/storage/node-store.js';
import { currentReplay } from '../../src/node/storage/replay.js';
import { Random } from '../../src/platform/random.js';
import { actionIn, actionText } from '../../src/refinement/host/action-text.js';

type Changes = Partial<DurableParts<HostTypes>>;
type State = { readonly seen: PersistentMap<number, boolean> };
type Reply = { readonly target: string; readonly message: string };

const me = endPoint('10.0.0.1:1');
const peer = endPoint('10.0.0.2:1');
const client = endPoint('10.0.0.9:1');
const codec = codecOf(schema((S) => S.text(2000)));
const value = 'a stored value '.repeat(10);
const replies = [value, value, 'ok'].map((message): Reply => ({ target: client, message }));

/** A protocol whose step `n` records `n`, and sends `sent`. */
const systemOf = (sent: readonly Reply[], switchover?: object): SystemDefinition<HostTypes> => {
  const protocol = {
    init: (): State => ({ seen: PersistentMap.empty() }),
    reads: () => undefined,
    consumes: () => undefined,
    step: ({ seen }: State, { n }: { readonly n: number }) =>
      O.some({ state: { seen: seen.set(n, true) }, sends: sent.map((reply) => ({ ...reply, source: me })) }),
  };
  const trace = { strip: (state: State) => state, restore: (_: State, state: State) => state, continuesWalSince: 1 };
  const refinement = { protocol, codec, trace, stepInvariants: [], witness: (action: unknown) => action };
  const versions = switchover && { current: 2, earlier: { 1: {} }, switchover };
  return { name: 'replies', refinement, versions } as unknown as SystemDefinition<HostTypes>;
};

const versioned = systemOf(replies, {});
const unversioned = systemOf(replies);
const owner = { system: 'replies', cluster: 'c', node: 'a' };
const nodes = [me, peer].map((address, i) => ({ id: 'ab'[i] as string, address }));
const identity = { ...owner, nodes, application: null, parameters: {}, configuration: 1 };

const recordOf = (step: number, n: number, sent = replies): StepRecord<unknown> => ({
  step,
  events: sent.map(({ target, message }) => ({ tag: 'send', target, bytes: codec.encode(message) })),
  actions: [{ n }],
  touches: [],
});

const right = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(JSON.stringify(result.left));
  return result.right;
};

/** Starts a process. Throws if it cannot recover. */
const start = (disk: SimulatedDisk, changes: Changes = {}) => {
  const keeper = {
    state: { seen: PersistentMap.empty() } as State,
    resume: (state: State) => {
      keeper.state = state;
    },
  };
  const parts: DurableParts<HostTypes> = {
    definition: versioned,
    constants: null,
    me,
    disk,
    directory: '/node',
    owner,
    identity,
    terms: [],
    keeper,
    draw: () => 1,
    wallMs: () => 0,
    soon: (callback) => callback(),
    afterStep: (callback) => callback(),
    waits: true,
    preallocatedBytes: 0,
    onFailure: (error) => expect.unreachable(error.message),
    onStateNotWritten: (message) => expect.unreachable(message),
    ...changes,
  };
  const store = right(NodeStore.open(parts));
  const node = right(right(DurableNode.resume(store, parts, currentReplay(parts.definition, null))).begin());
  if (store.birth === null) store.take({ id: 7, lives: [1], wire: 3 });
  let steps = 0;
  const step = (): void => {
    const n = keeper.state.seen.size;
    keeper.state = { seen: keeper.state.seen.set(n, true) };
    node.keep(recordOf(++steps, n));
    node.gate.hold(() => undefined);
  };
  return { node, step, size: () => keeper.state.seen.size };
};

const textOf = (disk: SimulatedDisk, name: string): string => {
  const file = disk.open(`/node/${name}`, 'r');
  const bytes = Buffer.alloc(disk.size(file));
  disk.read(file, bytes, 0, bytes.length, 0);
  return bytes.toString('latin1');
};

/** For each WAL file and checkpoint, whether it is compact. */
const compactness = (disk: SimulatedDisk): readonly boolean[] =>
  disk.names('/node').flatMap((name) => {
    if (name.endsWith('.journal')) return [textOf(disk, name).charCodeAt(7) > 6];
    return name.startsWith('state.') ? [!textOf(disk, name).startsWith('{"head":')] : [];
  });

const runAndStop = (disk: SimulatedDisk, changes?: Changes): readonly boolean[] => {
  const { node, step } = start(disk, changes);
  step();
  node.rest();
  return compactness(disk);
};

it.each([
  ['under an earlier protocol version', versioned],
  ['of a system without versions', unversioned],
])('a node %s writes compact files', (_, definition) => {
  const disk = new SimulatedDisk();
  for (let run = 0; run < 2; run++) expect(runAndStop(disk, { definition })).toEqual([true, true]);
  expect(start(disk, { definition }).size()).toBe(2);
});

/** A crashed node whose WAL keeps whole messages, as that of release 0.7.0 does. */
const oldDisk = (steps: number): SimulatedDisk => {
  const disk = new SimulatedDisk();
  const { life } = start(disk).node.store;
  disk.remove('/node/a.1.000001.journal');
  const wal = new JournalWriter({
    disk,
    directory: '/node',
    identity: { ...identity, life },
    actionText,
    durable: true,
  });
  for (let n = 0; n < steps; n++) wal.append(recordOf(n + 1, n), false);
  wal.sync(() => undefined, true);
  return disk;
};

it('a crash at any point of the change to compact files loses no durable step', () => {
  let durable = 5;
  const disk = oldDisk(durable);
  expect(compactness(disk)).toEqual([false]);
  const changes = { recordBytesMax: 1500 };
  const random = new Random(1);
  let crashes = 0;
  const crash = (): void => {
    for (const left of [disk.afterProcessEnd(), disk.afterPowerLoss(random), disk.afterPowerLoss(random)]) {
      const size = start(left, changes).size();
      expect([durable, durable + 1]).toContain(size);
      expect(start(left.afterPowerLoss(random), changes).size()).toBe(size);
      crashes++;
    }
  };
  disk.manners = { ...goodManners, onCall: crash };
  for (let run = 0; run < 2; run++) {
    const { step } = start(disk, changes);
    for (let i = 0; i < 8; i++, durable++) step();
  }
  disk.manners = goodManners;
  expect(new Set(compactness(disk))).toEqual(new Set([true]));
  expect(crashes).toBeGreaterThan(100);
});

describe('a compact WAL', () => {
  it('holds no replies, and is replayed', () => {
    const disk = new SimulatedDisk();
    start(disk).step();
    expect(textOf(disk, 'a.1.000001.journal')).not.toContain('stored value');
    expect(start(disk).size()).toBe(1);
  });

  it.each<[string, readonly Reply[]]>([
    ['another reply of the same length', replies.with(0, { target: client, message: value.replace('a', 'b') })],
    ['a reply to another client', replies.with(0, { target: peer, message: value })],
    ['a reply that cannot be encoded', replies.with(0, { target: client, message: value.repeat(20) })],
    ['one reply less', replies.slice(1)],
    ['one reply more', [...replies, { target: client, message: value }]],
  ])('is refused if its replay sends %s', (_, sent) => {
    const disk = new SimulatedDisk();
    start(disk).step();
    expect(() => start(disk, { definition: systemOf(sent, {}) })).toThrow('SENDS_MISMATCH');
  });

  it.each([
    ['keeps short messages between nodes', true, [client, peer], [100, 600]],
    ['differs from an audit journal, which keeps everything', false, [client, client, peer, peer], undefined],
  ])('%s', (_, abridges, whole, abridged) => {
    const disk = new SimulatedDisk();
    const sent = [
      { target: client, message: 'ok' },
      { target: client, message: 'x'.repeat(98) },
      { target: peer, message: 'x'.repeat(98) },
      { target: peer, message: 'x'.repeat(597) },
    ];
    const options = { disk, directory: '/node', identity, actionText };
    new JournalWriter({ ...options, abridgesSends: abridges }).append(recordOf(1, 0, sent));
    const { record } = new JournalReader(['/node/a.1.000001.journal'], actionIn, disk).next();
    expect(record.events.map(({ target }) => target)).toEqual(whole);
    expect(record.abridgedSends?.map(({ length }) => length)).toEqual(abridged);
  });
});
