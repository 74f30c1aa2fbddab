/**
 * IronKV's host code: the imperative implementation, on mutable state (IronFleet, SOSP 2015, section 5.2). It is
 * written from README.md alone. `refinement/host.ts` relates it to the protocol on every step.
 */
import type { Host } from '../../../src/host/host.js';
import { type Quota, quotaVersion } from '../../../src/key-value/quota.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { unreachable } from '../../../src/spec/prelude.js';
import { versionSource } from '../../../src/spec/version-source.js';
import { bytesOfKey, isRead, longestIn, type Outcome, protocolVersionOf, textOfKey } from '../shared/commands.js';
import type { Configuration } from '../shared/configuration.js';
import type { Delegate } from '../shared/delegate.js';
import { asksForSample, sampledRank } from '../shared/key-sample.js';
import { keySnapshotVersion, type SnapshotRequest } from '../shared/key-snapshots.js';
import {
  type Body,
  type HostEntry,
  type KvCounters,
  type KvMessage,
  type Load,
  type Message,
  type RangeStatus,
  type Refusal,
  type Roster,
  textOfSession,
} from '../shared/messages.js';
import { asksForSizes, countersOfQuota } from '../shared/size-report.js';
import { type KvAction, TakenPackets } from './action.js';
import { Announcer } from './announcer.js';
import { isAcceptable } from './body-check.js';
import { Cluster } from './cluster.js';
import { noCounts } from './counters.js';
import { Custody } from './custody.js';
import { DelegationMap, type MapEntry } from './delegation-map.js';
import { Deliveries, type Peer } from './deliveries.js';
import { Executor } from './executor.js';
import { Intake } from './intake.js';
import { KeySnapshots, type PastSnapshots } from './key-snapshots.js';
import { KeyVersions } from './key-versions.js';
import { LoadSample } from './load-sample.js';
import { Members } from './members.js';
import { Memory } from './memory.js';
import { type Move, Mover, type ShardOrder } from './mover.js';
import { OrderedTable } from './ordered-table.js';
import { OwnedKeys } from './owned-keys.js';
import { outcomeOf } from './records.js';
import { type KnownSessions, type SessionEntry, SessionTable } from './session-table.js';
import { sizePage } from './size-page.js';
import { type KvIo, StepScope } from './step-scope.js';
import { Ttls } from './ttls.js';
import { ValueStore } from './value-store.js';

export type { KvCounters } from '../shared/messages.js';
export type { KvAction } from './action.js';
export type { MapEntry } from './delegation-map.js';
export type { Peer } from './deliveries.js';
export type { Move, ShardOrder } from './mover.js';
export type { SessionEntry } from './session-table.js';

/** A saved host state to resume from, as plain values. */
export interface PastState extends KnownSessions {
  readonly roster: Roster;
  readonly table: Iterable<readonly [string, Uint8Array]>;
  readonly ends: Iterable<readonly [string, number]>;
  readonly map: readonly MapEntry[];
  readonly peers: Iterable<readonly [number, Peer]>;
  readonly held: Iterable<readonly [string, Delegate]>;
  readonly moves: readonly Move[];
  readonly shards: Iterable<readonly [EndPoint, ShardOrder]>;
  readonly protocolVersion?: number;
  readonly seenMs?: number | undefined;
  readonly pausedMs?: number | undefined;
  readonly quota?: Quota | undefined;
  readonly watched?: { readonly versions: Iterable<readonly [string, number]>; readonly issued: number };
  readonly keySnapshots?: PastSnapshots | undefined;
}

interface Observer {
  readonly loadAt: (position: number) => Load;
  readonly counters: KvCounters;
}

/** An IronKV host. Other code may read its state, but must not modify it. */
export class KvHost implements Host<KvMessage, KvAction> {
  /** The value of each key that this host owns and that is present, by key text. */
  readonly table: ReadonlyMap<string, Uint8Array> & Pick<OrderedTable, 'longest'>;
  /** The expiry time of each key with a TTL, by key text. */
  readonly ends: ReadonlyMap<string, number>;
  /** The version of each watched key by key text, and how many versions were issued. */
  readonly versions: { readonly entries: ReadonlyMap<string, number>; readonly issued: number };
  readonly map: Pick<DelegationMap, 'entries' | 'positionOf' | 'hostAt'>;
  /** By `textOfSession`. */
  readonly sessions: ReadonlyMap<string, Readonly<SessionEntry>>;
  /** By host index: the session number below which that host's sessions are expired. */
  readonly horizons: readonly number[];
  /** By host index: the count (`number div 256`) below which that host's sessions are announced, and may be used. */
  readonly bounds: readonly number[];
  /** By index: every other host that has not left. */
  readonly peers: ReadonlyMap<number, Readonly<Peer>>;
  /** Received pieces that are not yet settled, by sender's index and seqno. */
  readonly held: ReadonlyMap<string, Delegate>;
  readonly moves: readonly Readonly<Move>[];
  readonly shards: ReadonlyMap<EndPoint, ShardOrder>;
  readonly keySnapshots: Readonly<
    Pick<KeySnapshots, 'entries' | 'flippedBytes'> & { flipped: ReadonlyMap<string, Uint8Array> }
  >;
  readonly counters: KvCounters;
  readonly #snapshots: KeySnapshots;
  readonly #counters = noCounts();
  readonly #cluster: Cluster;
  readonly #scope = new StepScope();
  readonly #table: OrderedTable;
  readonly #ttls: Ttls;
  readonly #versions: KeyVersions;
  readonly #values: ValueStore;
  // The first host owns everything at the start.
  readonly #map = new DelegationMap(0);
  readonly #sessions: SessionTable;
  readonly #deliveries: Deliveries;
  readonly #announcer: Announcer;
  readonly #mover: Mover;
  readonly #members: Members;
  readonly #custody: Custody;
  readonly #requests: OwnedKeys;
  readonly #memory: Memory;
  readonly #intake: Intake;
  readonly #loads: LoadSample;
  readonly #taken = new TakenPackets();
  #expiredAsked = 0;
  #protocolVersion = 1;

  /** Creates the host at `me`. A host that is not among the initial hosts waits to be introduced. */
  constructor(configuration: Configuration, me: EndPoint) {
    const cluster = new Cluster(configuration, me);
    const scope = this.#scope;
    this.#cluster = cluster;
    this.#table = new OrderedTable(cluster.sizes);
    this.#versions = new KeyVersions(cluster, scope);
    this.#ttls = new Ttls(this.#table, this.#versions, scope, cluster.sizes);
    this.#values = new ValueStore(cluster.sizes);
    this.founders = configuration.hosts.length;
    this.#sessions = new SessionTable(cluster, scope);
    this.#deliveries = new Deliveries(cluster, scope);
    this.#announcer = new Announcer(cluster, scope, this.#sessions, this.#deliveries);
    const parts = { table: this.#table, ttls: this.#ttls, versions: this.#versions, map: this.#map };
    this.#snapshots = new KeySnapshots(cluster, scope, parts);
    this.keySnapshots = this.#snapshots;
    const holdings = { ...parts, sessions: this.#sessions, deliveries: this.#deliveries, snapshots: this.#snapshots };
    this.#mover = new Mover(cluster, scope, holdings);
    this.#custody = new Custody(cluster, scope, holdings, this.#values, this.#mover);
    this.#members = new Members(cluster, scope, holdings, this.#mover, this.#custody);
    const { valueBytesMax } = cluster.parameters;
    const executor = new Executor(parts, this.#values, valueBytesMax, scope);
    this.#loads = new LoadSample(cluster.parameters.loadPeriodMs, cluster.sizes);
    this.#memory = new Memory(cluster, scope, parts);
    this.#requests = new OwnedKeys(cluster, { ...parts, loads: this.#loads, memory: this.#memory }, executor);
    this.#intake = new Intake(cluster.parameters, this.#table);
    this.table = this.#table;
    this.ends = this.#ttls.ends;
    this.versions = this.#versions;
    this.map = this.#map;
    this.sessions = this.#sessions.entries;
    this.horizons = this.#sessions.horizons;
    this.bounds = this.#sessions.bounds;
    this.peers = this.#deliveries.peers;
    this.held = this.#custody.held;
    this.moves = this.#mover.moves;
    this.shards = this.#mover.shards;
    this.counters = this.#counters;
  }

  /** Restores a saved state, and takes ownership of it. Call this before the first step. */
  resume(held: PastState): void {
    const { roster, table, ends, map, peers, moves, shards, held: pieces } = held;
    this.#cluster.roster = roster;
    this.#deliveries.peers.clear();
    for (const [key, value] of table) this.#table.set(key, this.#values.copy(value));
    for (const [key, endsAtMs] of ends) this.#ttls.ends.set(key, endsAtMs);
    for (const [i, { lo, host }] of map.entries()) this.#map.assign(lo, map[i + 1]?.lo ?? null, host);
    for (const [index, peer] of peers) this.#deliveries.peers.set(index, peer);
    for (const [place, piece] of pieces) this.#custody.held.set(place, piece);
    this.#mover.moves.push(...moves);
    for (const [administrator, order] of shards) this.#mover.shards.set(administrator, order);
    this.#sessions.resume(held);
    this.#ttls.seenMs = held.seenMs;
    this.#ttls.pausedMs = held.pausedMs ?? 0;
    this.#protocolVersion = held.protocolVersion ?? 1;
    if (held.quota !== undefined) this.#memory.limitTo(held.quota.limitBytes);
    if (held.watched !== undefined) this.#versions.resume(held.watched.versions, held.watched.issued);
    if (held.keySnapshots !== undefined) this.#snapshots.resume(held.keySnapshots);
  }

  /** The protocol version whose semantics this host uses. */
  get protocolVersion(): number {
    return this.#protocolVersion;
  }

  /** The clock reading of the last `tick`, while any key has a TTL. */
  get seenMs(): number | undefined {
    return this.#ttls.seenMs;
  }

  /**
   * The total time that has not counted toward TTLs. Subtract it from the host's clock before comparing with `ends`.
   */
  get pausedMs(): number {
    return this.#ttls.pausedMs;
  }

  /** The memory quota and its usage, or `undefined` until the node's runtime sets a quota. */
  get quota(): Quota | undefined {
    return this.#memory.quota;
  }

  /** All current and former hosts known to this host. */
  get roster(): Roster {
    return this.#cluster.roster;
  }

  /** The number of initial hosts. */
  readonly founders: number;

  /** This host's index in the roster, or -1 until it has joined. */
  get index(): number {
    return this.#cluster.myIndex;
  }

  /** Whether all peers have acknowledged this host's `farewell`, so that its process may exit. */
  get hasLeft(): boolean {
    return this.#members.hasLeft;
  }

  /** Metrics: the requests for this host's keys, and those refused for an expired session or at the quota. */
  get asked() {
    return { requests: this.#loads.total, expired: this.#expiredAsked, overQuota: this.#memory.refusals };
  }

  /** The number of changes to this host's session entries. Each entry is stamped with this value when it changes. */
  get stamp(): number {
    return this.#sessions.stamp;
  }

  /** The lowest session count (`number div 256`) that this host has not yet issued or skipped. */
  get opened(): number {
    return this.#sessions.opened;
  }

  /** One step: processes packets, expires keys and sessions, advances moves, and retransmits. */
  next(io: KvIo): void {
    const packets = this.#intake.take(io);
    this.#scope.begin(io, io.clock());
    this.#ttls.skipLeap(this.#protocolVersion);
    this.#loads.begin(this.#scope.now);
    for (let i = 0; i < packets.length; i++) {
      const { source, message } = packets[i] as (typeof packets)[number];
      if (message.tag === 'statusRequest') this.#onStatusRequest(source, message, i);
      else {
        this.#scope.record(this.#taken.at(message.tag, i));
        this.#process(source, message);
      }
    }
    this.#ttls.bury();
    if (this.#protocolVersion >= 2) this.#ttls.sweep();
    this.#versions.dropOldest();
    this.#snapshots.endLapsed();
    while (this.#sessions.expire());
    this.#members.introduce();
    this.#announcer.announce();
    this.#custody.tellWhose();
    this.#mover.handOver();
    this.#members.takeLeave();
    this.#deliveries.resend();
    if (this.#protocolVersion >= 2) this.#ttls.tick();
  }

  // Not simulated: only replicated IronKV takes this path.
  /** Exposes the components to a replicated host, which drives them from its log instead of calling `next`. */
  parts() {
    return {
      cluster: this.#cluster,
      scope: this.#scope,
      table: this.#table,
      requests: this.#requests,
      loads: this.#loads,
      ttls: this.#ttls,
      versions: this.#versions,
      snapshots: this.#snapshots,
      sessions: this.#sessions,
      members: this.#members,
      announcer: this.#announcer,
      custody: this.#custody,
      mover: this.#mover,
      deliveries: this.#deliveries,
      consume: (from: EndPoint, consumed: KvMessage): void =>
        consumed.tag === 'statusRequest' ? this.#onStatusRequest(from, consumed, 0) : this.#process(from, consumed),
    };
  }

  /** The earliest time at which a piece, a retransmission or TTL work is due. */
  wakeAtMs(): number {
    return Math.min(
      this.#mover.wakeAtMs(),
      this.#deliveries.wakeAtMs(),
      this.#ttls.wakeAtMs(),
      this.#snapshots.wakeAtMs,
    );
  }

  /** Consumes one packet. Unexpected messages are ignored. */
  #process(source: EndPoint, message: Exclude<KvMessage, { tag: 'statusRequest' }>): void {
    switch (message.tag) {
      case 'request':
        this.#onRequest(source, message);
        break;
      case 'open':
        this.#onOpen(source, message);
        break;
      case 'shard':
        this.#onShard(source, message);
        break;
      case 'takeBack':
        if (message.full) this.#onFullAck(source, message.seqno);
        else this.#onTakeBack(source, message);
        break;
      case 'member':
        this.#onMember(source, message);
        break;
      case 'upgrade':
        if (message.quotaBytes === undefined) this.#onUpgrade(source, message);
        else this.#onQuota(source, message.quotaBytes);
        break;
      default:
        this.#processOfHost(source, message);
    }
  }

  #onUpgrade(source: EndPoint, { version }: Message<'upgrade'>): void {
    if (source !== versionSource || version <= this.#protocolVersion) return;
    this.#protocolVersion = version;
    this.#scope.touch('protocolVersion');
  }

  #onQuota(source: EndPoint, limitBytes: number): void {
    // Not simulated: runs offer a quota only through the node itself, once its version is active.
    if (this.#protocolVersion < quotaVersion || source !== versionSource) return;
    this.#memory.limitTo(limitBytes);
    this.#scope.touch('quota');
  }

  /**
   * Handles an ack from a peer that has no memory for the pieces sent to it. The pieces are taken back before the ack
   * is applied, because an acknowledged piece can no longer be taken back.
   */
  #onFullAck(source: EndPoint, upTo: number): void {
    const index = this.#cluster.indexOf.get(source) ?? -1;
    const peer = this.peers.get(index);
    if (peer === undefined) return;
    const oldest = peer.pieces.find(({ seqno, takenBack }) => seqno > peer.acked && !takenBack);
    if (oldest !== undefined && oldest.seqno <= upTo) this.#custody.takeBack(index);
    if (this.#deliveries.acknowledge(index, upTo)) this.#mover.acknowledged(index, upTo);
  }

  readonly #hasMemory = (arriving?: Body): boolean => {
    const pieces = [...this.held.values()];
    if (arriving?.tag === 'delegate') pieces.push(arriving);
    return this.#memory.hasRoomFor(pieces);
  };

  #processOfHost(source: EndPoint, message: KvMessage): void {
    if (this.#cluster.myIndex < 0 && message.tag === 'deliver') this.#members.meet(source, message);
    const sender = this.#cluster.indexOf.get(source);
    if (sender === undefined) {
      this.#counters.strangers++;
      return;
    }
    if (sender === this.#cluster.myIndex) {
      if (message.tag === 'deliver') this.#counters.delegatesRefused++;
      return;
    }
    if (!this.#deliveries.peers.has(sender)) {
      // The sender has left and has nothing new to send, but it retransmits until it gets an ack.
      if (message.tag === 'deliver') this.#scope.send(source, { tag: 'ack', seqno: message.seqno });
    } else if (message.tag === 'deliver') {
      const body = this.#deliveries.receive(sender, message, (next) => this.#isRight(sender, next), this.#hasMemory);
      if (body !== undefined) this.#accept(sender, message.seqno, body);
    } else if (message.tag === 'ack' && this.#deliveries.acknowledge(sender, message.seqno)) {
      this.#mover.acknowledged(sender, message.seqno);
    }
  }

  #onRequest(client: EndPoint, request: Message<'request'>): void {
    const { seqno, floor, ordered, command } = request;
    if (protocolVersionOf(command) > this.#protocolVersion) return;
    const { keyBytesMax, valueBytesMax, sessionWindowMax } = this.#cluster.parameters;
    const { keyBytes, valueBytes } = longestIn(command);
    if (keyBytes > keyBytesMax) {
      this.#refuse(client, request, 'KEY_TOO_LONG');
    } else if (valueBytes > valueBytesMax) {
      this.#refuse(client, request, 'VALUE_TOO_LARGE');
    } else if (seqno < floor || seqno - floor >= sessionWindowMax) {
      this.#refuse(client, request, 'OUT_OF_WINDOW');
    } else if (ordered || !isRead(command)) {
      this.#onSessionRequest(client, request);
    } else {
      // An unordered read leaves no record, so the key's owner answers it regardless of the session.
      const key = textOfKey(command.key);
      if (this.#owns(client, request, key)) {
        this.#reply(client, request, this.#requests.read(command, key));
      }
    }
  }

  /** Handles a request that uses its session's state: a write, or an ordered read. */
  #onSessionRequest(client: EndPoint, request: Message<'request'>): void {
    const { session, seqno, floor, until, ordered, command } = request;
    const name = textOfSession(session);
    const entry = this.#sessions.entries.get(name);
    if (entry !== undefined) {
      const outcome = isRead(command) ? undefined : outcomeOf(entry.records, seqno);
      if (outcome !== undefined) {
        this.#reply(client, request, outcome);
        return;
      }
      // A stale copy of a settled request. Its record may be gone, so executing it could repeat a write.
      if (seqno < entry.floor) return;
    }
    const key = textOfKey(command.key);
    if (!this.#owns(client, request, key)) return;
    // Check expiry only after ownership. `SESSION_EXPIRED` promises that the request will not execute later, and only
    // the key's owner can promise that.
    if (this.#sessions.isExpired(session)) {
      this.#expiredAsked++;
      this.#refuse(client, request, 'SESSION_EXPIRED');
    } else if (entry === undefined && !this.#sessions.isAnnounced(session)) {
      this.#counters.requestsUnannounced++;
    } else if (until <= this.#scope.now) {
      // A delayed copy. The client may have given up, and relies on it not executing afterwards.
      this.#replyLate(client, request);
    } else if (ordered && !isInTurn(request, entry?.next ?? 0)) {
      this.#refuse(client, request, 'OUT_OF_ORDER');
    } else if (this.#snapshots.isPaused && !isRead(command) && this.#snapshots.holdsBack(command)) {
      // A pause is no fault of the request, so it is not counted.
      this.#scope.send(client, { tag: 'refused', session, seqno, time: this.#scope.now, reason: 'PAUSED' });
    } else {
      const next = ordered ? seqno + 1 : undefined;
      if (isRead(command)) {
        this.#reply(client, request, this.#requests.read(command, key));
        this.#sessions.executed(name, entry, { session, floor, next, record: undefined });
      } else {
        const outcome = this.#requests.write(command, key, this.#protocolVersion);
        this.#reply(client, request, outcome);
        this.#sessions.executed(name, entry, { session, floor, next, record: { seqno, outcome } });
      }
    }
  }

  /** Whether this host owns the key. If not, redirects the client. */
  #owns(client: EndPoint, { session, seqno }: Message<'request'>, key: string): boolean {
    const position = this.#map.positionOf(key);
    const host = this.#map.hostAt(position);
    if (host === this.#cluster.myIndex) {
      this.#loads.count(key);
      return true;
    }
    this.#counters.requestsRedirected++;
    const lo = bytesOfKey(this.#map.loAt(position));
    const hi = this.#hiAt(position);
    const { address, key: publicKey } = this.roster.hosts[host] as HostEntry;
    this.#scope.send(client, {
      tag: 'redirect',
      session,
      seqno,
      time: this.#scope.now,
      lo,
      hi,
      host,
      address,
      key: publicKey,
    });
    return false;
  }

  #reply(client: EndPoint, { session, seqno }: Message<'request'>, outcome: Outcome): void {
    this.#scope.send(client, { tag: 'reply', session, seqno, time: this.#scope.now, outcome });
  }

  #refuse(client: EndPoint, { session, seqno }: Message<'request'>, reason: Refusal): void {
    this.#counters.requestsRefused++;
    this.#scope.send(client, { tag: 'refused', session, seqno, time: this.#scope.now, reason });
  }

  /** Refuses with `TOO_LATE`. This is not counted, because clients routinely learn the host's time this way. */
  #replyLate(client: EndPoint, { session, seqno }: Message<'request'>): void {
    this.#scope.send(client, { tag: 'refused', session, seqno, time: this.#scope.now, reason: 'TOO_LATE' });
  }

  #onOpen(source: EndPoint, { nonce }: Message<'open'>): void {
    const session = this.#members.mayOpen ? this.#sessions.open(nonce) : undefined;
    if (session !== undefined) this.#scope.send(source, { tag: 'opened', session, time: this.#scope.now });
  }

  #onShard(source: EndPoint, shard: Message<'shard'>): void {
    const last = this.shards.get(source);
    const verdict = this.#mover.order(source, shard);
    if (verdict === undefined) return;
    const refused = verdict !== 'moving' && verdict !== 'done';
    if (refused && last?.seqno !== shard.seqno) this.#counters.shardsRefused++;
    this.#scope.send(source, { tag: 'shardReply', seqno: shard.seqno, verdict });
  }

  #onTakeBack(source: EndPoint, order: Message<'takeBack'>): void {
    const verdict = this.#mover.orderBack(source, order, (index) => this.#custody.takeBack(index));
    if (verdict !== undefined) this.#scope.send(source, { tag: 'shardReply', seqno: order.seqno, verdict });
  }

  #onMember(source: EndPoint, order: Message<'member'>): void {
    const verdict = this.#members.order(source, order);
    const { host, change } = order;
    this.#scope.send(source, { tag: 'memberReply', host, change, verdict });
  }

  #onStatusRequest(asker: EndPoint, { nonce, from, snapshot }: Message<'statusRequest'>, index: number): void {
    if (snapshot !== undefined) {
      this.#scope.record({ action: 'keySnapshot', index });
      if (this.#protocolVersion >= keySnapshotVersion) this.#onSnapshot(asker, nonce, from, snapshot);
      return;
    }
    const first = this.#map.positionOf(textOfKey(from));
    const end = Math.min(this.#map.length, first + this.#cluster.parameters.rangesPerStatusMax);
    const ranges: RangeStatus[] = [];
    const loads: Load[] = [];
    const observer = this.#observerFor(nonce, from);
    for (let position = first; position < end; position++) {
      const host = this.#map.hostAt(position);
      const load = host === this.#cluster.myIndex ? observer.loadAt(position) : null;
      if (load !== null) loads.push(load);
      ranges.push({ lo: bytesOfKey(this.#map.loAt(position)), hi: this.#hiAt(position), host, load });
    }
    const { counters } = observer;
    this.#scope.record({ action: 'answerStatus', index, witness: { loads, counters } });
    const next = end < this.#map.length ? bytesOfKey(this.#map.loAt(end)) : null;
    const moves = this.#mover.status();
    const sizes = { keys: this.#table.size, sessions: this.sessions.size };
    const { hosts } = this.roster;
    this.#scope.send(asker, { tag: 'status', nonce, ranges, next, hosts, moves, ...sizes, counters });
  }

  #onSnapshot(asker: EndPoint, nonce: number, from: Uint8Array, request: SnapshotRequest): void {
    this.#scope.send(asker, {
      tag: 'status',
      nonce,
      ranges: [],
      hosts: this.roster.hosts,
      moves: [],
      keys: this.#table.size,
      sessions: this.sessions.size,
      counters: noCounts(),
      ...this.#snapshots.answer(from, request),
    });
  }

  /** The source of a status's loads and counters. */
  #observerFor(nonce: number, from: Uint8Array): Observer {
    // Not simulated: only tools request size reports.
    if (asksForSizes(nonce)) return this.#sizeObserver(textOfKey(from));
    const counters = { ...this.#counters };
    // Not simulated: a simulated gateway has no second socket, so it scans the keys.
    if (asksForSample(nonce)) return { loadAt: (position) => this.#sampleAt(position, nonce), counters };
    return { loadAt: (position) => this.#loadAt(position), counters };
  }

  // Not simulated: a simulated gateway has no second socket, so it scans the keys.
  #sampleAt(position: number, nonce: number): Load {
    const lo = this.#map.loAt(position);
    const weight = this.#table.weigh(lo, this.#map.hiAt(position));
    const below = sampledRank(nonce, weight.keys);
    const key = weight.keys === 0 ? undefined : this.#table.keyAtRank(lo, below);
    return { requests: 0, ...weight, cuts: key === undefined ? [] : [{ key: bytesOfKey(key), below }] };
  }

  // Not simulated: only tools request size reports.
  #sizeObserver(from: string): Observer {
    const measure = sizePage(this.#table, from);
    return {
      loadAt: (position) => measure(this.#map.loAt(position), this.#map.hiAt(position)),
      counters: countersOfQuota(this.quota ?? { usedBytes: this.#table.usedBytes, limitBytes: 0 }),
    };
  }

  #loadAt(position: number): Load {
    const lo = this.#map.loAt(position);
    const hi = this.#map.hiAt(position);
    const { requests, cuts } = this.#loads.of(lo, hi);
    const shown = cuts.map(({ key, below }) => ({ key: bytesOfKey(key), below }));
    return { requests, ...this.#table.weigh(lo, hi), cuts: shown };
  }

  #hiAt(position: number): Uint8Array | null {
    const hi = this.#map.hiAt(position);
    return hi === null ? null : bytesOfKey(hi);
  }

  #isRight(sender: number, body: Body): boolean {
    const right = isAcceptable(sender, body, {
      cluster: this.#cluster,
      custody: this.#custody,
      members: this.#members,
    });
    if (!right) this.#counters.delegatesRefused++;
    return right;
  }

  #accept(sender: number, seqno: number, body: Body): void {
    switch (body.tag) {
      case 'announce':
        this.#sessions.hear(sender, body.bound, body.horizon);
        break;
      case 'introduce':
        this.#members.hear(sender, body);
        break;
      case 'farewell':
        this.#members.depart(sender, body);
        break;
      case 'inform':
        this.#sessions.learn(body.horizons, body.sessions);
        break;
      case 'settle':
        this.#custody.settle(sender, body);
        break;
      case 'delegate':
        this.#sessions.learn(body.horizons, body.sessions);
        this.#custody.hold(sender, seqno, body);
        break;
      default:
        unreachable(body);
    }
  }
}

/** Whether all predecessors of an ordered request are settled or executed. The latest read may be retried. */
const isInTurn = ({ seqno, floor, command }: Message<'request'>, next: number): boolean =>
  (seqno >= next && (seqno === floor || seqno === next)) || (isRead(command) && seqno + 1 === next);
