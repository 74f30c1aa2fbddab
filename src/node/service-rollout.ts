/**
 * Decides when a user's service switches to this node's build and version (docs/adr/0059-services-on-engines.md).
 *
 * Once all members have the same code, each migrates a copy of its state, and reproduces the others' samples. The
 * leader logs the switch only after all have succeeded. A `migrate` that throws thus stays out of the log, where old or
 * repaired code could not replay it.
 */
import { hash } from 'node:crypto';
import { codecOf } from '../network/codec/message-codec.js';
import { schema, type TypeOf } from '../network/codec/schema.js';
import type { NodeHealth } from '../refinement/health.js';
import {
  buildsVersion,
  type FailedTimer,
  misfitWords,
  type PeerFinding,
  type ServiceControl,
} from '../refinement/service-control.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';

/** Identifies this message on the out-of-band channel. */
const magic = 'service';

const announcementSchema = schema((S) =>
  S.struct({
    magic: S.text(magic.length),
    birth: S.nat,
    /** A random ID of the sender's process. */
    run: S.nat,
    /** A digest of the pending version and build; empty if there is none. */
    code: S.text(64),
    /** The round in which the sender's dry run succeeded; empty if none did. */
    readyIn: S.text(64),
    /** The words of stack that the sender has for a request. */
    stackSlots: S.nat,
  }),
);
const announcementCodec = codecOf(announcementSchema);
type Announcement = TypeOf<typeof announcementSchema>;

/** A tick is 100 ms on a real node. */
const ticks = { announce: 10, fresh: 50, retry: 300, newCluster: 50 } as const;

const digestOf = (...parts: readonly unknown[]): string => hash('sha256', JSON.stringify(parts), 'base64');

/**
 * The reply to a member's announcement, from a node that has only the pending build and therefore cannot join before
 * the switch. It has no state to migrate, so it is ready whenever that member is. `undefined` for other messages.
 */
export const consentTo = (
  bytes: Uint8Array,
  own: Pick<Announcement, 'run' | 'stackSlots'>,
  supported: number,
  fingerprint: string,
): Uint8Array | undefined => {
  const decoded = announcementCodec.decode(bytes);
  if (E.isLeft(decoded) || decoded.right.magic !== magic) return undefined;
  const code = digestOf(supported, fingerprint);
  const readyIn = decoded.right.code === code ? decoded.right.readyIn : '';
  return announcementCodec.encode({ ...decoded.right, ...own, code, readyIn });
};

/** A service's versions on one node, for operators. */
export interface ServiceStatus {
  readonly name: string;
  readonly active: number;
  readonly supported: number;
  /** The build that executes requests, if the node keeps builds. */
  readonly build?: string | undefined;
  /** The build with which the node was started, until it is active. */
  readonly pendingBuild?: string | undefined;
  /** The files and variables that have changed on this node, if the pending build is the active one. */
  readonly changedInputs?: readonly string[] | undefined;
  /** The members whose samples of the pending build this node does not reproduce. */
  readonly differsFrom?: readonly EndPoint[];
  /** The members that have other code than this node's pending build, or that do not answer. */
  readonly waitingFor: readonly EndPoint[];
  /** Why this node cannot switch, although all members have the code. */
  readonly obstacle?: string | undefined;
  /** Whether `obstacle` may quote stored data. */
  readonly mayQuoteData?: boolean;
  /** Absent if there is none. */
  readonly failedTimers?: readonly FailedTimer[];
}

/** The dependencies of a `ServiceRollout`. */
export interface RolloutParts<M> {
  readonly me: EndPoint;
  /** The cluster ID. */
  readonly birth: number;
  readonly run: number;
  readonly stackSlots: number;
  readonly service: () => ServiceControl<M>;
  /** Whether the active protocol version accepts the service's inputs. */
  readonly acceptsInputs: () => boolean;
  readonly protocolVersion: () => number;
  /** Asks for a checkpoint, after which recovery and backups need only the active build. */
  readonly checkpoint: () => void;
  readonly health: () => Pick<NodeHealth, 'members' | 'joining' | 'leader'> | undefined;
  readonly send: (target: EndPoint, message: Uint8Array) => void;
  readonly offer: (message: M) => void;
}

/** Whether a switch would change the code that executes requests. */
const hasNewCode = ({
  active,
  supported,
  builds,
}: Pick<ServiceControl<never>, 'active' | 'supported' | 'builds'>): boolean =>
  active < supported || builds?.active !== builds?.configured || builds?.changedInputs !== undefined;

/** One node's part. Its owner calls `tick` about ten times a second. */
export class ServiceRollout<M> {
  readonly #parts: RolloutParts<M>;
  readonly #received = new Map<EndPoint, Announcement & { readonly tick: number }>();
  #own: Announcement;
  #peers: readonly EndPoint[] = [];
  /** The peers that a switch waits for. */
  #awaited: readonly EndPoint[] = [];
  #build: string | undefined;
  #findings: ReadonlyMap<EndPoint, PeerFinding> = new Map();
  #leads = false;
  #tick = 0;
  #nextOfferTick = 0;
  /** For how many ticks all members have been ready. */
  #readyTicks = 0;
  #dryRun: { readonly round: string; readonly tick: number; readonly mistake: string | undefined } | undefined;

  constructor(parts: RolloutParts<M>) {
    const { birth, run, stackSlots } = parts;
    this.#parts = parts;
    this.#own = { magic, birth, run, code: '', readyIn: '', stackSlots };
  }

  get status(): ServiceStatus {
    const service = this.#parts.service();
    const { name, active, supported, builds } = service;
    const findings = [...this.#findings];
    const differsFrom = findings.flatMap(([peer, { difference }]) => (difference === undefined ? [] : [peer]));
    const difference = findings.find(([peer]) => peer === differsFrom[0])?.[1].difference;
    const failedTimers = service.failedTimers?.() ?? [];
    const running = {
      name,
      active,
      supported,
      build: builds?.active,
      ...(difference && { differsFrom }),
      ...(failedTimers.length > 0 && { failedTimers }),
    };
    if (!hasNewCode(service)) return { ...running, waitingFor: [], ...(difference && { obstacle: difference }) };
    const waitingFor = [...this.#waitingFor, ...findings.flatMap(([peer, one]) => (one.lacksChange ? [peer] : []))];
    const changedInputs = builds?.changedInputs;
    const pendingBuild = builds?.configured === builds?.active && !changedInputs ? undefined : builds?.configured;
    const isHeld = !this.#maySwitch(service) && this.#tick > ticks.newCluster;
    const obstacle = isHeld
      ? 'the cluster uses an older protocol version: remove --hold-version'
      : (this.#dryRun?.mistake ?? difference);
    return {
      ...running,
      pendingBuild,
      changedInputs,
      waitingFor,
      obstacle: waitingFor.length === 0 ? obstacle : undefined,
      ...(!isHeld && this.#dryRun?.mistake?.startsWith(misfitWords) === false && { mayQuoteData: true }),
    };
  }

  /** Whether this node orders the service's inputs. */
  get leads(): boolean {
    return this.#leads;
  }

  /** The smallest stack among the members. */
  get stackSlots(): number {
    let slots = this.#own.stackSlots;
    for (const { stackSlots } of this.#received.values()) slots = Math.min(slots, stackSlots);
    return slots;
  }

  /** A new cluster starts at the oldest version. Its first requests wait for the switch, so that old code runs none. */
  get delaysRequests(): boolean {
    if (this.#tick > ticks.newCluster || this.#dryRun?.mistake !== undefined) return false;
    const { active, supported, isUnused, builds } = this.#parts.service();
    const isAwaited = active < supported || builds?.isAwaited === true;
    return isAwaited && isUnused && !this.#waitingFor.some((peer) => this.#received.get(peer)?.code);
  }

  /** Handles an out-of-band message. Returns `false` if it is not about the service. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const decoded = announcementCodec.decode(bytes);
    if (E.isLeft(decoded) || decoded.right.magic !== magic) return false;
    if (decoded.right.birth !== this.#own.birth || !this.#peers.includes(source)) return true;
    const isNew = this.#received.get(source)?.run !== decoded.right.run;
    this.#received.set(source, { ...decoded.right, tick: this.#tick });
    if (isNew) this.#announceTo([source]);
    return true;
  }

  tick(): void {
    const { me, health, acceptsInputs, offer } = this.#parts;
    const service = this.#parts.service();
    const { members = [], joining = [], leader } = health() ?? {};
    this.#peers = [...members, ...joining].filter((member) => member !== me);
    this.#leads = acceptsInputs() && members.includes(me) && leader?.address === me;
    for (const [peer, { tick }] of this.#received)
      if (this.#tick - tick > ticks.fresh || !this.#peers.includes(peer)) this.#received.delete(peer);
    const { builds } = service;
    const skipsSilent = builds?.isMajorityEnough === true && this.#tick > ticks.fresh;
    const answering = members.filter((member) => member === me || this.#received.has(member));
    this.#awaited = skipsSilent && 2 * answering.length > members.length ? [...this.#received.keys()] : this.#peers;
    const build = builds && `${builds.active} ${builds.changedInputs === undefined}`;
    if (build !== this.#build && builds?.hasSeveral()) this.#parts.checkpoint();
    this.#build = build;
    this.#findings = new Map();
    const before = this.#own;
    const maySwitch = this.#maySwitch(service);
    const isPending = hasNewCode(service) || (maySwitch && builds?.isLogged === false);
    const code = isPending ? digestOf(service.supported, service.fingerprint()) : '';
    this.#own = { ...before, code };
    const readyIn = isPending && maySwitch && this.#waitingFor.length === 0 ? this.#prepare(service) : '';
    this.#own = { ...before, code, readyIn };
    const isDue =
      this.#tick++ % ticks.announce === 0 ||
      readyIn !== before.readyIn ||
      (builds !== undefined && code !== before.code);
    if (isDue && (code !== '' || acceptsInputs())) this.#announceTo(this.#peers);
    const areAllReady = readyIn !== '' && this.#awaited.every((peer) => this.#received.get(peer)?.readyIn === readyIn);
    this.#readyTicks = areAllReady ? this.#readyTicks + 1 : 0;
    // The leader may be the member that has lost its state, and that joins only after the switch.
    builds?.onNeedsLeader?.(!this.#leads && this.#readyTicks > ticks.announce);
    if (!this.#leads || !areAllReady || this.#tick < this.#nextOfferTick) return;
    this.#nextOfferTick = this.#tick + ticks.announce;
    offer(service.switchInput());
  }

  #maySwitch({ builds }: ServiceControl<M>): boolean {
    return this.#parts.acceptsInputs() && (builds === undefined || this.#parts.protocolVersion() >= buildsVersion);
  }

  get #waitingFor(): readonly EndPoint[] {
    return this.#awaited.filter((peer) => this.#received.get(peer)?.code !== this.#own.code);
  }

  /**
   * Returns the current round if this node's dry run succeeded in it. A restart of any member starts a new round.
   * Without that, the last announcement of a member that has since been rolled back could complete the switch.
   */
  #prepare(service: ServiceControl<M>): string {
    const runs = [this.#own, ...this.#received.values()].map(({ run }) => run);
    const round = digestOf(
      runs.sort(),
      service.active,
      service.failedSwitches,
      ...(service.builds ? [this.#own.code] : []),
    );
    // Requests may have removed the data on which the migration failed.
    const isRetryDue = this.#dryRun?.mistake !== undefined && this.#tick - this.#dryRun.tick >= ticks.retry;
    if (this.#dryRun?.round !== round || isRetryDue)
      this.#dryRun = { round, tick: this.#tick, mistake: service.switchMistake() };
    const findings = service.builds?.compare?.(this.#awaited, round);
    this.#findings = new Map(findings);
    const agrees = (peer: EndPoint): boolean => {
      const finding = findings?.get(peer);
      return findings === undefined || (finding !== undefined && !finding.difference && !finding.lacksChange);
    };
    return this.#dryRun.mistake === undefined && this.#awaited.every(agrees) ? round : '';
  }

  #announceTo(targets: readonly EndPoint[]): void {
    for (const target of targets) this.#parts.send(target, announcementCodec.encode(this.#own));
  }
}
