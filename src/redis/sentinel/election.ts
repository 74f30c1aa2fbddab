/**
 * The gateways agree on the one that they name as master: the gateway that has served longest. Every gateway can serve
 * every key, so a disagreement costs clients only a reconnection, and the choice needs no consensus.
 */
import { eventLoop } from '../../network/event-loop.js';
import type { GatewayAddress } from '../../network/ports/address.js';
import { addressOf, type EndPoint, isHostName, isLoopback } from '../../spec/endpoint.js';

/** What a gateway sends to another, with its own address. */
export interface Heartbeat extends GatewayAddress {
  /** When the sender began to serve, or 0 if it cannot serve. */
  readonly since: number;
  readonly settings: string;
}

/** A node's control channel to the gateways of the other members. */
export interface GatewayChannel {
  readonly me: EndPoint;
  members(): readonly EndPoint[];
  send(member: EndPoint, heartbeat: Heartbeat): void;
  onHeartbeat(callback: (source: EndPoint, heartbeat: Heartbeat) => void): void;
}

/** What a gateway needs to take part. */
export interface ElectionParts {
  readonly channel: GatewayChannel;
  /** Where clients on the cluster's network reach this gateway. */
  readonly address: GatewayAddress;
  /** Whether clients must be given the nodes' host names, because the certificates lack the addresses. */
  readonly usesNames?: () => boolean;
  /** Describes the node-local settings that clients notice. A gateway names only those with the same ones. */
  readonly settings: string;
  /** Whether the machine of a silent gateway reports that nothing listens there, which proves a crash. */
  readonly isRefused: (address: GatewayAddress) => Promise<boolean>;
}

/** The master's heartbeat interval. Silence is counted in rounds, so that this node's own stall does not count. */
export const roundMs = 250;
const standbyRounds = 3;
const roundsBeforeProbe = 2;
/** A gateway that has been silent for so many rounds is down. */
export const silentRoundsMax = 8;
/** A gateway that has just started listens for so many rounds before it stands, and for one more before it answers. */
const listeningRounds = 2;

interface Candidate {
  readonly node: EndPoint;
  readonly address: GatewayAddress;
  /** When it began to serve, by its own clock. All gateways compare the same numbers, whatever their clocks say. */
  readonly since: number;
}

interface Peer extends Candidate {
  readonly settings: string;
  silentRounds: number;
  isDown: boolean;
}

const isOlder = (one: Candidate, other: Candidate): boolean =>
  one.since < other.since || (one.since === other.since && one.node < other.node);

/** One gateway's view of the others. Until `start`, it is alone. */
export class MasterElection {
  readonly #canServe: () => boolean;
  readonly #peers = new Map<EndPoint, Peer>();
  readonly #listeners = new Set<() => void>();
  #parts: ElectionParts | undefined;
  #since = 0;
  #rounds = 0;
  #lastRoundMs = 0;
  #isStopped = false;
  #stopTimer: (() => void) | undefined;
  #settle: (() => void) | undefined;
  /** Pending until this gateway has had time to hear of the others. */
  settling: Promise<void> | undefined;
  /** How often another gateway has stopped serving. */
  losses = 0;

  constructor(canServe: () => boolean) {
    this.#canServe = canServe;
  }

  /** Has no effect after `stop`. */
  start(parts: ElectionParts): void {
    if (this.#isStopped) return;
    this.#parts = parts;
    this.#lastRoundMs = eventLoop.nowMs();
    parts.channel.onHeartbeat((source, heartbeat) => this.#receive(parts, source, heartbeat));
    this.#stopTimer = eventLoop.setInterval(() => this.#round(parts), roundMs);
    if (parts.channel.members().some((member) => member !== parts.channel.me))
      this.settling = new Promise((resolve) => {
        this.#settle = resolve;
      });
    this.update();
  }

  stop(): void {
    this.#isStopped = true;
    this.#stopTimer?.();
    this.#parts = undefined;
    this.#endSettling();
  }

  /** Calls `listener` whenever the master may have changed, until the result is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Whether a client that reached this gateway at `local` is on the network of the gateways' announced addresses. */
  isShared(local: GatewayAddress): boolean {
    return local.host === this.#parts?.address.host;
  }

  /** The master for a client that reached this gateway at `local`; `undefined` if this gateway cannot serve. */
  masterFor(local: GatewayAddress): GatewayAddress | undefined {
    if (!this.#canServe()) return undefined;
    if (this.#parts === undefined || !this.isShared(local)) return local;
    const { node, address } = this.#senior() ?? { node: this.#parts.channel.me, address: local };
    const name = addressOf(node);
    return isHostName(name) && this.#parts.usesNames?.() === true ? { ...address, host: name } : address;
  }

  /** Call it when this gateway may have begun or ceased to serve. The others then learn of that at once. */
  update(): void {
    const isStanding = this.#canServe() && (this.settling === undefined || this.#rounds >= listeningRounds);
    if (isStanding !== this.#since > 0) {
      this.#since = this.#since > 0 ? 0 : this.#newSince();
      this.#announce();
    }
    if (this.settling === undefined) for (const listener of this.#listeners) listener();
  }

  /** Later than every known gateway's, so that a slow clock cannot make a restarted gateway the master. */
  #newSince(): number {
    return 1 + Math.max(eventLoop.dateMs(), this.#since, ...Array.from(this.#peers.values(), ({ since }) => since));
  }

  /** The master, unless that is this gateway. */
  #senior(): Peer | undefined {
    if (this.#parts === undefined) return undefined;
    const { channel, address, settings } = this.#parts;
    const self: Candidate = { node: channel.me, address, since: this.#since || Infinity };
    // A port on loopback is of use only on its own machine, and a client that chose one wants no remote gateway.
    const isReachable = (peer: Peer): boolean =>
      isLoopback(address.host)
        ? isLoopback(peer.address.host) &&
          (addressOf(peer.node) === addressOf(self.node) || isLoopback(addressOf(peer.node)))
        : !isLoopback(peer.address.host);
    let senior: Peer | undefined;
    for (const peer of this.#peers.values())
      if (!peer.isDown && peer.settings === settings && isReachable(peer) && isOlder(peer, senior ?? self))
        senior = peer;
    return senior;
  }

  #announce(): void {
    if (this.#parts === undefined) return;
    const { channel, address, settings } = this.#parts;
    for (const member of channel.members())
      if (member !== channel.me) channel.send(member, { since: this.#since, settings, ...address });
  }

  #receive({ channel }: ElectionParts, node: EndPoint, { since, settings, host, port }: Heartbeat): void {
    if (!channel.members().includes(node)) return;
    const known = this.#peers.get(node);
    if (known?.since === since && !known.isDown) {
      known.silentRounds = 0;
      return;
    }
    this.#lose(known);
    if (since > 0)
      this.#peers.set(node, { node, address: { host, port }, since, settings, silentRounds: 0, isDown: false });
    this.update();
  }

  #lose(peer: Peer | undefined): void {
    if (peer === undefined || peer.isDown) return;
    peer.isDown = true;
    this.losses++;
  }

  #round({ channel, isRefused }: ElectionParts): void {
    if (++this.#rounds === listeningRounds + 1) this.#endSettling();
    const hasStalled = eventLoop.nowMs() - this.#lastRoundMs >= silentRoundsMax * roundMs;
    this.#lastRoundMs = eventLoop.nowMs();
    const lossesBefore = this.losses;
    for (const peer of this.#peers.values()) {
      const isRemoved = !channel.members().includes(peer.node);
      if (++peer.silentRounds > silentRoundsMax || isRemoved) this.#lose(peer);
      if (isRemoved) this.#peers.delete(peer.node);
    }
    const isIsolated = this.losses > lossesBefore && [...this.#peers.values()].every(({ isDown }) => isDown);
    // The others may have chosen a successor. Taking the clients back would move them a second time.
    if (this.#since > 0 && (hasStalled || isIsolated)) this.#since = this.#newSince();
    const senior = this.#senior();
    if (senior?.silentRounds === roundsBeforeProbe + 1)
      void isRefused(senior.address).then((hasCrashed) => {
        if (hasCrashed && senior.silentRounds > roundsBeforeProbe) this.#lose(senior);
        this.update();
      });
    if (this.#since > 0 && (senior === undefined || this.#rounds % standbyRounds === 0)) this.#announce();
    this.update();
  }

  #endSettling(): void {
    this.settling = undefined;
    this.#settle?.();
  }
}
