/** IronKV's host code as the state machine of a replicated group (ironkv-replicated/README.md, "The machine"). */

import { clockLeapMsMin } from '../../../src/spec/clock-leap.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import {
  actionRepeatsMax,
  type CapturedImage,
  type HostMachine,
  type LoggedAction,
  type MachineIo,
  type Plan,
} from '../../raft/public/shared.js';
import { isRead, textOfKey } from '../shared/commands.js';
import { type Configuration, tickPeriodMs } from '../shared/configuration.js';
import type { KvMessage } from '../shared/messages.js';
import { WorkEstimate } from '../shared/work-estimate.js';
import { ExpirySweep } from './expiry-sweep.js';
import { KvHost } from './host.js';
import { imageOf, pastStateIn, pieceOfImage } from './image.js';
import type { ScopeIo, TableComponent, WholeComponent } from './step-scope.js';

const repeated = (...names: readonly string[]): readonly LoggedAction[] =>
  names.map((name) => ({ name, witness: null }));

const chosen = (name: string, witness: unknown): LoggedAction => ({ name, witness: JSON.stringify(witness) });

const ticking = repeated('tick');
const expiring = repeated('expire');
const endingSnapshots = repeated('endSnapshots');
const informingPeers = repeated('introduce', 'announce', 'settle');
const finishing = repeated('farewell', 'resend');
const finishingWithoutResend = repeated('farewell');

/** The time that a group gets to replicate and acknowledge the bulk data that it has received. */
const replicationMs = 500;

/**
 * The actions of a log entry that has only client requests, which is the usual case. None of them iterates over the
 * peers, so the cost of such an entry does not grow with the cluster.
 */
const ofRequests: Plan = { before: ticking, after: [...expiring, ...ticking] };

/** A value up to this length does not count toward the size of an entry. */
const shortValueBytesMax = 4096;

/** A write that is not applied after this much of the log's time was dropped with its leader's queue. */
const abandonedMs = 5000;

const droppedVersionsMax = 256;

const everything: readonly (WholeComponent | TableComponent)[] = [
  'roster',
  'map',
  'horizons',
  'bounds',
  'counts',
  'moves',
  'protocolVersion',
  'quota',
  'seenMs',
  'versionsIssued',
  'table',
  'ends',
  'sessions',
  'peers',
  'peers.unacked',
  'held',
  'shards',
  'versions',
  'keySnapshots',
  'flipped',
  'flippedBytes',
];

/** One member's copy of a host. */
export class KvMachine implements HostMachine<KvMessage> {
  /** The host, which a state transfer replaces. Other code may read its state, but must not modify it. */
  host: KvHost;
  readonly piece = pieceOfImage;
  readonly #configuration: Configuration;
  readonly #io: ScopeIo;
  readonly #resendsFromMs: (peer: EndPoint) => number;
  #parts: ReturnType<KvHost['parts']>;
  #sweep: ExpirySweep;
  /** The witness of the last action that the host recorded. */
  #witness: unknown;
  /** The latest time so far, which selects the load period. The times of reads and entries need not ascend. */
  #latestMs = 0;
  /**
   * `#mayOwePeers`: the applied state may require a message to a peer, such as `announce` or `settle`.
   * `#expectsPeerWork`: a packet that is queued for the log may require one once it is applied.
   */
  #mayOwePeers = true;
  #expectsPeerWork = false;
  /** When `#furtherPieces` last had a move to plan for. */
  #piecesPlannedMs = 0;
  /** Covers the queued writes since `#estimateSinceMs`. `#earlierWrites` of the `#awaitedWrites` came before that. */
  #estimate: WorkEstimate;
  #estimateSinceMs = 0;
  #awaitedWrites = 0;
  #earlierWrites = 0;

  constructor(configuration: Configuration, me: EndPoint, { send, touch, sendingMs }: MachineIo<KvMessage>) {
    this.#resendsFromMs = (peer) => (sendingMs?.(peer) ?? -Infinity) + replicationMs;
    this.#configuration = configuration;
    this.#io = {
      send,
      touch,
      record: ({ witness }) => {
        this.#witness = witness;
      },
    };
    this.host = new KvHost(configuration, me);
    this.#parts = this.host.parts();
    this.#sweep = new ExpirySweep(this.host.ends, this.#parts.cluster.sizes.lookedAtMax);
    this.#estimate = new WorkEstimate(this.host.table, shortValueBytesMax);
  }

  get workBytes(): number {
    return this.#parts.requests.workBytes;
  }

  get hasLeft(): boolean {
    return this.host.hasLeft;
  }

  get version(): number {
    return this.host.protocolVersion;
  }

  begin(timeMs: number): void {
    this.#parts.scope.begin(this.#io, timeMs);
    if (timeMs > this.#latestMs) this.#latestMs = timeMs;
    this.#parts.loads.begin(this.#latestMs);
    this.#renewEstimate();
  }

  take(source: EndPoint, message: KvMessage): void {
    const { tag } = message;
    if (tag !== 'request') this.#mayOwePeers = true;
    else if (this.#awaitedWrites > 0 && !isRead(message.command)) {
      this.#awaitedWrites--;
      this.#earlierWrites = Math.max(0, this.#earlierWrites - 1);
    }
    const usesTtls = tag === 'request' || tag === 'takeBack' || tag === 'deliver';
    if (!usesTtls || !this.#hasLeaped) this.#parts.consume(source, message);
  }

  perform({ name, witness }: LoggedAction): void {
    if (witness === null) this.#repeat(name);
    else this.#performWith(name, JSON.parse(witness));
  }

  answer(source: EndPoint, message: KvMessage): unknown {
    if (message.tag === 'request') {
      const { command } = message;
      const { ttls } = this.#parts;
      if (command.tag === 'version' || this.#hasLeaped) return undefined;
      // A read that finds an expired key removes it. Only log entries may change the state, so send it through the log.
      const key = ttls.ends.size === 0 ? undefined : textOfKey(command.key);
      if (key !== undefined && (command.tag === 'keys' ? this.#passesExpired(key, command.count) : ttls.isOver(key)))
        return undefined;
      if (
        key !== undefined &&
        command.tag === 'readAll' &&
        command.reads.some((one) => ttls.isOver(textOfKey(one.key)))
      )
        return undefined;
    }
    this.#witness = null;
    this.#parts.consume(source, message);
    return this.#witness ?? null;
  }

  expect(message: KvMessage): number {
    if (message.tag !== 'request') {
      this.#expectsPeerWork ||= message.tag !== 'statusRequest';
      return 0;
    }
    if (!isRead(message.command)) this.#awaitedWrites++;
    return this.#estimate.add(message);
  }

  /** Lets the estimate forget the writes that are applied, whose values are now in the table. */
  #renewEstimate(): void {
    if (this.#earlierWrites > 0 && this.#latestMs < this.#estimateSinceMs + abandonedMs) return;
    this.#awaitedWrites -= this.#earlierWrites;
    this.#earlierWrites = this.#awaitedWrites;
    this.#estimateSinceMs = this.#latestMs;
    const earlier = this.#awaitedWrites > 0 ? this.#estimate : undefined;
    this.#estimate = new WorkEstimate(this.host.table, shortValueBytesMax, earlier);
  }

  plan(timeMs: number, hasInputs: boolean, isCurrent: boolean): Plan | undefined {
    const choices = isCurrent ? this.#choices(timeMs) : [];
    const isForPeers =
      this.#expectsPeerWork ||
      (isCurrent && (this.#mayOwePeers || timeMs >= this.#parts.deliveries.wakeAtMs(this.#resendsFromMs)));
    if (isForPeers || choices.length > 0) choices.push(...this.#furtherPieces(timeMs));
    if (!isForPeers && choices.length === 0) return hasInputs || timeMs >= this.#tickDueMs ? ofRequests : undefined;
    this.#expectsPeerWork = false;
    return {
      before: ticking,
      after: [...expiring, ...informingPeers, ...choices, ...this.#finishing(timeMs), ...ticking],
    };
  }

  dueMs(): number {
    const { mover, deliveries, snapshots } = this.#parts;
    if (this.#mayOwePeers || this.#excessVersions > 0) return 0;
    return Math.min(
      snapshots.wakeAtMs,
      mover.wakeAtMs(),
      deliveries.wakeAtMs(this.#resendsFromMs),
      this.#sweep.dueMs,
      this.#tickDueMs,
    );
  }

  capture(): CapturedImage {
    return imageOf(this.host);
  }

  install(head: Uint8Array, pieces: readonly Uint8Array[], verifies?: (copy: CapturedImage) => boolean): boolean {
    const past = pastStateIn(head, pieces);
    if (past === undefined) return false;
    const host = new KvHost(this.#configuration, this.#parts.cluster.me);
    host.resume(past);
    if (verifies?.(imageOf(host)) === false) return false;
    this.host = host;
    this.#parts = this.host.parts();
    this.#sweep = new ExpirySweep(this.host.ends, this.#parts.cluster.sizes.lookedAtMax);
    this.#mayOwePeers = true;
    for (const component of everything) this.#io.touch(component);
    return true;
  }

  /** Leaves `resend` out while bulk data is in transit, because the other group would log every copy. */
  #finishing(timeMs: number): readonly LoggedAction[] {
    const { deliveries, cluster } = this.#parts;
    const isInTransit = cluster.hosts.some((peer) => timeMs < this.#resendsFromMs(peer));
    return isInTransit && timeMs < deliveries.wakeAtMs(this.#resendsFromMs) ? finishingWithoutResend : finishing;
  }

  get #hasLeaped(): boolean {
    return this.#parts.scope.now - (this.host.seenMs ?? Infinity) >= clockLeapMsMin;
  }

  get #tickDueMs(): number {
    return (this.host.seenMs ?? Infinity) + tickPeriodMs;
  }

  get #excessVersions(): number {
    return Math.min(this.#parts.versions.excess, droppedVersionsMax);
  }

  /** Whether a `keys` command might pass an expired key. */
  #passesExpired(from: string, count: number): boolean {
    const { table, ttls } = this.#parts;
    let left = count;
    for (const [key] of table.from(from)) {
      if (ttls.isOver(key)) return true;
      if (left-- === 0) break;
    }
    return false;
  }

  /**
   * The actions for which the leader must choose an argument, based on its applied state: which expired keys to remove,
   * which key versions to drop, and which move to advance.
   */
  #choices(timeMs: number): LoggedAction[] {
    const choices = this.#sweep.expired(timeMs, this.host.pausedMs).map((key) => chosen('bury', key));
    if (timeMs >= this.#parts.snapshots.wakeAtMs) choices.push(...endingSnapshots);
    const excess = this.#excessVersions;
    if (excess > 0) {
      const oldest: string[] = [];
      for (const key of this.host.versions.entries.keys()) if (oldest.push(key) === excess) break;
      choices.push(chosen('dropVersions', oldest));
    }
    const move = this.#parts.mover.dueMove(timeMs);
    // Propose both: which is enabled depends on how many sessions the requests ahead of them in the log change.
    if (move !== undefined) choices.push(chosen('inform', move), chosen('delegate', move));
    return choices;
  }

  /**
   * Further pieces of a move of bulk data, one for each `delegateRestMs` since the last ones. With one piece for each
   * commit, a distant group would leave most of its window unused. Members skip the pieces that do not fit that window.
   */
  #furtherPieces(timeMs: number): readonly LoggedAction[] {
    const { mover, cluster } = this.#parts;
    const position = mover.dueMove(timeMs) ?? mover.moves.findIndex(({ last }) => last === null);
    const recipient = cluster.hosts[mover.moves[position]?.recipient ?? -1];
    if (recipient === undefined || this.#resendsFromMs(recipient) === -Infinity) return [];
    const { delegateRestMs, deliveriesMax } = cluster.parameters;
    const rests = Math.floor((timeMs - this.#piecesPlannedMs) / Math.max(1, delegateRestMs));
    this.#piecesPlannedMs = timeMs;
    // The first rest belongs to the piece that `#choices` plans.
    return Array.from({ length: Math.min(rests - 1, deliveriesMax) }, () => chosen('delegate', position));
  }

  #repeat(name: string): void {
    const { ttls, sessions, members, announcer, custody, deliveries, scope } = this.#parts;
    switch (name) {
      case 'tick':
      case 'wake':
        if (this.host.protocolVersion < 2 || (name === 'wake' && scope.now < this.#tickDueMs)) return;
        ttls.skipLeap(this.version);
        ttls.tick();
        return;
      case 'expire':
        for (let n = 0; n < actionRepeatsMax && sessions.expire(); n++) this.#mayOwePeers = true;
        return;
      case 'endSnapshots':
        this.#parts.snapshots.endLapsed();
        return;
      case 'introduce':
        this.#mayOwePeers = false;
        members.introduce();
        return;
      case 'announce':
        announcer.announce();
        return;
      case 'settle':
        custody.tellWhose();
        return;
      case 'farewell':
        members.takeLeave();
        return;
      case 'resend':
        deliveries.resend();
        return;
      default:
        throw new Error(`an entry has the action ${name} without a witness, which no leader proposes`);
    }
  }

  #performWith(name: string, witness: unknown): void {
    const { ttls, versions, mover } = this.#parts;
    switch (name) {
      case 'tick':
        ttls.countAtMost(witness as number);
        return;
      case 'bury':
        if (!this.#hasLeaped) ttls.settle(witness as string);
        return;
      case 'dropVersions': {
        const keys = witness as readonly string[];
        if (keys.every((key) => versions.entries.has(key))) for (const key of keys) versions.changed(key);
        return;
      }
      case 'inform':
      case 'delegate':
        if (name === 'inform' || !this.#hasLeaped) mover.perform(name, witness as number);
        return;
      default:
        throw new Error(`an entry has the action ${name} with a witness, which no leader proposes`);
    }
  }
}
