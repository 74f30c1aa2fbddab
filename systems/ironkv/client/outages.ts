/**
 * Finds the hosts and groups that have stopped answering, and the keys that they own (README.md, "What clients add").
 * Silence is counted in probes and not in time, so a client that was itself stalled suspects nobody.
 */
import { outageMessage } from '../../../src/redis/store.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import { textOfKey } from '../shared/commands.js';
import type { Message } from '../shared/messages.js';
import type { HostDirectory } from './directory.js';
import type { ClientError } from './outcome.js';
import type { RangeCache } from './range-cache.js';

/** A host is suspected after this many silent periods, and the other hosts' maps are read as often. */
const suspectPeriods = 4;

/** For this many periods, the other hosts are also believed about the ranges of a suspected host. */
const hintPeriods = 3 * suspectPeriods;

/**
 * An outage stops counting toward `isDown` after this many periods without a request for a suspected host. The next
 * request then waits a little, in case the host is just returning.
 */
const unusedPeriodsMax = 5 * suspectPeriods;

/** How often a gateway probes every host. A sole host can only tell it of new ones. */
const idlePeriods = { several: 2 * suspectPeriods, sole: 10 * suspectPeriods };

/** A busy client adds little load with a probe in every period, and loses most if it notices a host's return late. */
const requestsPerExtraProbe = 10;

/** Marks the replies that are pages of a whole map. */
const mapNonce = 1;

const [firstKey, lateKey] = [new Uint8Array(), Uint8Array.of(0xff)];

export interface OutageParts {
  readonly directory: HostDirectory;
  readonly ranges: RangeCache;
  /** The silence after which a host is suspected. It is then probed up to four times in each such interval. */
  readonly suspectMs: number;
  /** Whether a host must get no status requests. There are too few gateways for theirs to overload it. */
  readonly isOverloaded?: (host: number, nowMs: number) => boolean;
  /** A gateway also probes idle hosts, and refuses requests after `downMs`. Other clients' requests time out. */
  readonly gateway?: { readonly downMs: number; readonly localHost: number | undefined };
}

interface Sender {
  send(targets: readonly EndPoint[], message: Message<'statusRequest'>): unknown;
}

type Range = readonly [lo: string, hi: string | null];

/** Shared by the clients of one `HostDirectory`. Exactly one of them calls `onTime` and `onStatus`. */
export class Outages {
  readonly periodMs: number;
  readonly #parts: OutageParts;
  readonly #downPeriods: number;
  /** The periods since the first unanswered message, for each host that has one. */
  readonly #silences = new Map<number, number>();
  /** The ranges that each host has reported as its own during the current outage. */
  readonly #claims = new Map<number, Range[]>();
  /** The last probe or request for a map that each host has not answered, with the value of `#requests` then. */
  readonly #unanswered = new Map<number, { readonly atMs: number; readonly requests: number }>();
  readonly #left = new Set<EndPoint>();
  #requests = 0;
  #hostsAsked = 0;
  #period = 0;
  #nextPeriodMs = 0;
  /** The periods since a request last met a suspected host. */
  #unusedPeriods = Infinity;

  constructor(parts: OutageParts) {
    this.#parts = parts;
    this.periodMs = Math.ceil(parts.suspectMs / suspectPeriods);
    this.#downPeriods = Math.max(hintPeriods + suspectPeriods, (parts.gateway?.downMs ?? Infinity) / this.periodMs);
  }

  /** Whether any host has an unanswered message. If not, none is suspected. */
  get isWaiting(): boolean {
    return this.#silences.size > 0;
  }

  get wakeAtMs(): number {
    return this.isWaiting || this.#parts.gateway !== undefined ? this.#nextPeriodMs : Infinity;
  }

  /** Counts a new request of the client. */
  requested(): void {
    this.#requests++;
  }

  asked(host: number): void {
    if (!this.#silences.has(host)) this.#silences.set(host, 0);
  }

  heard(host: number): void {
    this.#silences.delete(host);
    this.#unanswered.delete(host);
  }

  /** Whether new requests for `host` should wait in the client, where they are known not to execute. */
  isSuspected(host: number): boolean {
    return this.#isSilentFor(host, suspectPeriods);
  }

  isDown(host: number): boolean {
    return this.#isSilentFor(host, this.#downPeriods);
  }

  /** The error of a read, or of a write that was never sent, whose key `host` owns. */
  errorAt(host: number, timeoutMs = this.#downPeriods * this.periodMs): ClientError {
    const address = this.#parts.directory.at(host);
    const group = groupNameOf(address);
    const cause = group === undefined ? `host ${address} does not answer` : `group ${group} has no reachable leader`;
    const message = outageMessage('CLUSTERDOWN', `${cause}; the request was not executed, and will not be`);
    return { tag: 'Timeout', known: 'not executed', message, timeoutMs };
  }

  onTime(nowMs: number, sender: Sender): void {
    if (nowMs < this.wakeAtMs) return;
    this.#nextPeriodMs = nowMs + this.periodMs;
    this.#unusedPeriods++;
    this.#period++;
    const isUsed = this.#unusedPeriods <= unusedPeriodsMax;
    let needsMaps = false;
    for (const [host, periods] of this.#silences) {
      this.#silences.set(host, isUsed ? periods + 1 : Math.min(periods, hintPeriods) + 1);
      // A lost probe must not make an idle host a suspect, so they begin earlier.
      if (periods >= suspectPeriods / 2 && this.#admits(host, nowMs)) this.#probe(host, sender);
      needsMaps ||= periods >= suspectPeriods && periods % suspectPeriods === 0;
    }
    if (needsMaps) this.#askForMaps(0, sender, (host) => this.#admits(host, nowMs));
    if (this.#parts.gateway !== undefined) this.#probeIdleHosts(sender);
  }

  /**
   * Updates the range cache after `source` has redirected a request to `host`. A map may be stale, and a silent host
   * cannot correct it. Where one is involved, only the `presumed` owner is believed, and only against no other claim.
   */
  onRedirect(range: Range, { source, host, presumed }: Readonly<Record<'source' | 'host' | 'presumed', number>>): void {
    const isDoubtful = this.isSuspected(host) || this.isSuspected(presumed);
    if (isDoubtful && source !== presumed) return;
    this.#parts.ranges.learn(...range, host);
    if (isDoubtful) this.#restoreClaims(source);
  }

  /**
   * Corrects the range cache. It may give a silent host keys that have since moved, and that host cannot redirect.
   * The directory must have learned the roster already.
   */
  onStatus(source: number, status: Message<'status'>, sender: Sender): void {
    const { directory } = this.#parts;
    for (const { address, standing } of status.hosts) {
      if (standing !== 'left') continue;
      this.#left.add(address);
      const host = directory.numberOf(address) ?? -1;
      this.#silences.delete(host);
      this.#claims.delete(host);
    }
    if (status.nonce !== mapNonce) return;
    this.#learn(source, status);
    this.#askForMaps(this.#hostsAsked, sender);
    const { next: from } = status;
    if (from !== null) sender.send([directory.at(source)], { tag: 'statusRequest', nonce: mapNonce, from });
  }

  #learn(source: number, { hosts, ranges: page }: Message<'status'>): void {
    const { directory, ranges } = this.#parts;
    const claims = page[0]?.lo.length === 0 ? [] : (this.#claims.get(source) ?? []);
    this.#claims.set(source, claims);
    let hasHints = false;
    for (const { lo, hi, host: index } of page) {
      const address = hosts[index]?.address;
      const host = address === undefined ? -1 : (directory.numberOf(address) ?? -1);
      const range: Range = [textOfKey(lo), hi === null ? null : textOfKey(hi)];
      const periods = this.#silences.get(host) ?? 0;
      // Without the hint, a write would be sent and then redirected, and so have an unknown outcome.
      const isHint = periods > suspectPeriods && periods <= hintPeriods;
      if (host === source) claims.push(range);
      if (host === source || isHint) ranges.learn(...range, host);
      hasHints ||= isHint;
    }
    if (hasHints) this.#restoreClaims(source);
  }

  /** A map is exact only for its host's own ranges, so those override what `source` has said of them. */
  #restoreClaims(source: number): void {
    for (const [host, own] of this.#claims) {
      if ((this.#silences.get(host) ?? 0) > suspectPeriods) this.#claims.delete(host);
      else if (host !== source) for (const range of own) this.#parts.ranges.learn(...range, host);
    }
  }

  /** Otherwise the first write after an outage of any age would be sent, and wait for its timeout. */
  #probeIdleHosts(sender: Sender): void {
    const { directory, gateway } = this.#parts;
    if (this.#period % idlePeriods[directory.addresses.length > 1 ? 'several' : 'sole'] !== 0) return;
    for (const [host, address] of directory.addresses.entries()) {
      if (this.#left.has(address) || this.#silences.has(host)) continue;
      this.#probe(host, sender);
      if (host !== gateway?.localHost) this.asked(host);
    }
  }

  /** Whether `host` may get a status request now. The probes of many idle clients could overload it. */
  #admits(host: number, nowMs: number): boolean {
    const { gateway, directory, suspectMs, isOverloaded } = this.#parts;
    if (gateway !== undefined) return true;
    // A client does not hold back its requests for a sole host, so they do the work of probes.
    if (directory.addresses.length === 1 || isOverloaded?.(host, nowMs)) return false;
    const last = this.#unanswered.get(host);
    if (last && nowMs - last.atMs < suspectMs && this.#requests - last.requests < requestsPerExtraProbe) return false;
    this.#unanswered.set(host, { atMs: nowMs, requests: this.#requests });
    return true;
  }

  #probe(host: number, sender: Sender): void {
    sender.send([this.#parts.directory.at(host)], { tag: 'statusRequest', nonce: 0, from: lateKey });
  }

  #askForMaps(firstHost: number, sender: Sender, admits = (_host: number): boolean => true): void {
    const { addresses } = this.#parts.directory;
    this.#hostsAsked = addresses.length;
    const members = addresses.filter((address, host) => host >= firstHost && !this.#left.has(address) && admits(host));
    if (members.length > 0) sender.send(members, { tag: 'statusRequest', nonce: mapNonce, from: firstKey });
  }

  #isSilentFor(host: number, periods: number): boolean {
    const silent = this.#silences.get(host) ?? 0;
    if (silent > suspectPeriods) this.#unusedPeriods = 0;
    return silent > periods;
  }
}
