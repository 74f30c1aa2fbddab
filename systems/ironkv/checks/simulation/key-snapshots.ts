/**
 * A client that takes random steps of key snapshots among the other clients' writes and moves, and abandons many, as a
 * gateway that dies would. A check compares each report with the host's earlier states.
 */
import { type ReplyCheck, withReplyCheck } from '../../../../src/checks/key-value/reply-check.js';
import type { ClientIo, ClientProgram, SimulatedCluster } from '../../../../src/checks/simulator/simulated-system.js';
import { OrderedMap } from '../../../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../../../src/protocol/maps/persistent-map.js';
import { equalValues } from '../../../../src/refinement/values/index.js';
import type { Violation } from '../../../../src/spec/check.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import type { HostState } from '../../protocol/protocol.js';
import type { KvChange } from '../../refinement/history/history.js';
import type { KvTypes } from '../../refinement/types.js';
import { bytesOfKey, textOfKey } from '../../shared/commands.js';
import type { SnapshotEntry, SnapshotStep } from '../../shared/key-snapshots.js';
import type { KvMessage } from '../../shared/messages.js';

/** The cases that the check counts. */
export const snapshotGoals = [
  'write refused by a pause',
  'delete executed in a drain',
  'piece taken in during a pause',
  'pause lapsed',
  'page of a changed table compared',
] as const;

type Goal = (typeof snapshotGoals)[number];

const steps: readonly SnapshotStep[] = ['survey', 'pause', 'drain', 'list', 'page', 'page', 'page', 'page', 'resume'];

class SnapshotClient implements ClientProgram<KvMessage> {
  readonly #hosts: readonly EndPoint[];
  readonly #bounds: readonly string[];
  #io: ClientIo<KvMessage> | undefined;
  /** The newest snapshot. The client also goes back to the two before it. */
  #id = 2;
  isResting = false;

  constructor(hosts: readonly EndPoint[], bounds: readonly string[]) {
    this.#hosts = hosts;
    this.#bounds = bounds;
  }

  start(io: ClientIo<KvMessage>): void {
    this.#io = io;
    this.#act(io);
  }

  /** A pause needs the host's time, so it follows a survey. */
  receive({ source, message }: Packet<KvMessage>): void {
    const io = this.#io;
    if (io === undefined || message.tag !== 'status' || message.snapshot === undefined) return;
    const { step, serial, time, verdict } = message.snapshot;
    if (step === 'survey')
      this.#send(io, source, io.random.pick(['pause', 'pause', 'drain']), serial, time + io.random.int(1, 150));
    else if (step === 'pause' && io.random.chance(0.8)) this.#send(io, source, 'list', serial);
    else if ((step === 'list' || step === 'page') && verdict === 'done' && !this.isResting && io.random.chance(0.9))
      io.after(io.random.int(1, 60), () => this.#send(io, source, 'page', serial));
  }

  #act(io: ClientIo<KvMessage>): void {
    const { random } = io;
    if (this.isResting) return;
    if (random.chance(0.2)) {
      this.#id++;
      for (const host of this.#hosts) this.#send(io, host, 'survey', this.#id);
    } else this.#send(io, random.pick(this.#hosts), random.pick(steps), this.#id - random.int(0, 2));
    io.after(random.int(1, 30), () => this.#act(io));
  }

  #send(io: ClientIo<KvMessage>, host: EndPoint, step: SnapshotStep, id: number, until = 0): void {
    const { random } = io;
    const isWhole = random.chance(0.7);
    const from = bytesOfKey(isWhole ? '' : random.pick(this.#bounds));
    const hi = isWhole ? null : bytesOfKey(random.pick(this.#bounds));
    io.send(host, { tag: 'statusRequest', nonce: 0, from, snapshot: { id, serial: id, step, hi, until } });
  }
}

type Keys = Pick<HostState, 'index' | 'map' | 'table' | 'ends' | 'keySnapshots'>;

const pausedHost: Keys = {
  index: 0,
  map: [{ lo: '', host: 0 }],
  table: OrderedMap.empty(),
  ends: PersistentMap.empty(),
  keySnapshots: {
    entries: [{ id: 0, phase: 'pause', untilMs: 1, listedAtMs: 0 }],
    flipped: OrderedMap.empty(),
    flippedBytes: 0,
  },
};

const entriesIn = (s: Keys, ...phases: readonly SnapshotEntry['phase'][]): readonly SnapshotEntry[] =>
  s.keySnapshots?.entries.filter(({ phase }) => phases.includes(phase)) ?? [];

const liveKeysOf = ({ table, ends, pausedMs = 0 }: HostState, timeMs: number): readonly string[] =>
  [...table.keys()].filter((key) => (ends.get(key) ?? Infinity) >= timeMs - pausedMs);

/** Keeps each host's whole state from the start of each listing, and so shares no code with `flipped`. */
class SnapshotCheck implements ReplyCheck<HostState, KvMessage> {
  readonly #listed = new Map<string, { readonly state: HostState; readonly timeMs: number }>();
  readonly #counts: Partial<Record<Goal, number>> = {};
  #violation: Violation | undefined;

  readonly selfTests = {
    'a page that lacks a key of its listing': (): void => this.#comparePage([], ['a']),
    'a write on a paused host': (): void =>
      this.#checkPaused(pausedHost, { ...pausedHost, table: OrderedMap.of([['a', bytesOfKey('')]]) }, undefined),
  };

  handled(change: KvChange): void {
    const { before, after, consumed, sends } = change;
    if (before?.keySnapshots === undefined || after === undefined) return;
    const answer = sends[0]?.message;
    if (answer?.tag === 'refused' && answer.reason === 'PAUSED') this.#count('write refused by a pause');
    if (entriesIn(before, 'pause', 'drain').length > 0) this.#checkPaused(before, after, consumed?.message);
    if (consumed?.message.tag !== 'statusRequest' || answer?.tag !== 'status') return;
    const { from, snapshot: asked } = consumed.message;
    const report = answer.snapshot;
    if (asked === undefined || report?.verdict !== 'done') return;
    const name = `${before.constants.me} ${asked.id}`;
    if (asked.step === 'list' && entriesIn(before, 'pause').some(({ id }) => id === asked.id))
      this.#listed.set(name, { state: before, timeMs: report.time });
    const listing = this.#listed.get(name);
    if (asked.step !== 'page' || listing === undefined) return;
    const end = answer.next ?? asked.hi;
    const isInPage = (key: string): boolean => key >= textOfKey(from) && (end === null || key < textOfKey(end));
    const expected = liveKeysOf(listing.state, listing.timeMs).filter(isInPage);
    this.#comparePage(report.listed.map(textOfKey), expected);
    if (!equalValues(expected, [...before.table.keys()].filter(isInPage)))
      this.#count('page of a changed table compared');
  }

  judge(): Violation | undefined {
    return this.#violation;
  }

  counts(): Readonly<Record<string, number>> {
    return this.#counts;
  }

  #checkPaused(before: Keys, after: Keys, message: KvMessage | undefined): void {
    const isDraining = entriesIn(before, 'pause').length === 0;
    const isArrival = message?.tag === 'deliver' || message?.tag === 'takeBack';
    for (const key of after.table.diff(before.table)) {
      const isOwned = after.map.findLast(({ lo }) => lo <= key)?.host === after.index;
      const isRemoved = isOwned && !after.table.has(key);
      if (isArrival && !before.table.has(key)) this.#count('piece taken in during a pause');
      else if (isRemoved && before.ends.has(key)) continue;
      else if (isRemoved && isDraining) this.#count('delete executed in a drain');
      else this.#fail('a paused host keeps its keys and their values', { host: before.index, key });
    }
    const isDropped = ({ id }: SnapshotEntry): boolean => !after.keySnapshots?.entries.some((one) => one.id === id);
    if (entriesIn(before, 'pause', 'drain').some(isDropped)) this.#count('pause lapsed');
  }

  #comparePage(found: readonly string[], expected: readonly string[]): void {
    if (!equalValues(found, expected))
      this.#fail('a page has the keys from the start of its listing', { page: found, listing: expected });
  }

  #count(goal: Goal): void {
    this.#counts[goal] = (this.#counts[goal] ?? 0) + 1;
  }

  #fail(rule: string, evidence: Record<string, unknown>): void {
    this.#violation ??= { code: 'NOT_LINEARIZABLE', rule, evidence };
  }
}

/** Adds the check of pauses and pages. */
export const withSnapshotCheck = (cluster: SimulatedCluster<KvTypes>): SimulatedCluster<KvTypes> =>
  withReplyCheck(cluster, new SnapshotCheck());

/** Adds the client and the check. After the faults heal the client stops, and the other clients must still finish. */
export const withSnapshotClient = (
  cluster: SimulatedCluster<KvTypes>,
  bounds: readonly string[],
): SimulatedCluster<KvTypes> => {
  const client = new SnapshotClient(cluster.hosts, bounds);
  const { progress } = cluster;
  const clients = [...cluster.clients, client];
  if (progress === undefined) return withSnapshotCheck({ ...cluster, clients });
  return withSnapshotCheck({
    ...cluster,
    clients,
    progress: (healed) => {
      client.isResting = true;
      return progress(healed);
    },
  });
};
