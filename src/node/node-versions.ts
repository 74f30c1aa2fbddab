/** Connects the agreement on protocol versions to a node: its transport, its data directory and its protocol. */

import { JournalWriteError } from '../host/journal/index.js';
import type { SystemDefinition } from '../refinement/definition.js';
import type { HostTypes } from '../refinement/system-types.js';
import { baseVersion, currentVersion } from '../refinement/versions.js';
import type { EndPoint } from '../spec/endpoint.js';
import { VersionAgreement } from './bootstrap/version-agreement.js';
import { type Environment, every } from './environment.js';
import type { NodeEvents } from './node-events.js';
import type { NodeStore } from './storage/node-store.js';

/** A second on a real node. */
const askPeriodsPerTick = 10;

/** A node's protocol versions, for operators. */
export interface VersionStatus {
  /** The version of this build. */
  readonly supported: number;
  /** The oldest version whose build can open the data directory. */
  readonly stored: number;
  /** The highest version that all members have committed to. */
  readonly agreed: number;
  /** The version whose semantics the node uses; `undefined` if the system does not report it. */
  readonly active: number | undefined;
  /** The members that do not support this node's version yet, or do not answer. */
  readonly waitingFor: readonly EndPoint[];
}

/** The dependencies of `NodeVersions`. */
export interface NodeVersionsParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly environment: Environment<T>;
  /** Absent for a node in memory. */
  readonly store: NodeStore<T> | undefined;
  readonly holdVersion: number | undefined;
  readonly versionMin: number | undefined;
  readonly listener: Pick<NodeEvents, 'onTooOld' | 'onOutdatedPeer'>;
  readonly contacts: readonly EndPoint[];
  readonly members: () => readonly EndPoint[];
  readonly active: () => number | undefined;
  /** Gives the protocol the input of a switchover. */
  readonly offer: (message: T['message']) => void;
  readonly onDiskFailure: (error: Error) => void;
}

/** The protocol versions of one node. */
export class NodeVersions<T extends HostTypes> {
  /** The highest version that this node proposes. */
  readonly proposed: number;
  readonly #parts: NodeVersionsParts<T>;
  readonly #agreement: VersionAgreement;
  #stopTicking: (() => void) | undefined;
  #isStarted = false;

  constructor(parts: NodeVersionsParts<T>) {
    const { definition, environment, store, holdVersion, listener, contacts, members } = parts;
    const { transport, probes } = environment;
    const current = currentVersion(definition);
    const switches = definition.versions?.switchover !== undefined;
    const proposed = switches ? Math.min(current, holdVersion ?? current) : baseVersion;
    const agreement = new VersionAgreement({
      me: transport.me,
      current,
      proposed,
      versionMin: switches ? Math.min(current, parts.versionMin ?? baseVersion) : undefined,
      stored: store?.versions ?? { pinned: baseVersion, agreed: baseVersion },
      contacts,
      members,
      send: (target, message) => transport.sendAside(target, message),
      store: (versions) => this.#durably(() => store?.raiseVersions(versions)),
      onAgreed: (version) => {
        probes.onAgreed?.(version);
        if (this.#isStarted) transport.raiseVersion(version);
        this.offer();
      },
      onTooOld: (version, peer) => listener.onTooOld?.({ version, supported: current, peer }),
      onOutdatedPeer: (peer, version) =>
        listener.onOutdatedPeer?.({ peer, version, agreed: agreement.versions.agreed }),
    });
    this.proposed = proposed;
    this.#parts = parts;
    this.#agreement = agreement;
    transport.onOlderVersion((source, version) => agreement.lags(source, version));
  }

  get agreed(): number {
    return this.#agreement.versions.agreed;
  }

  /** The highest version that the cluster can use while this process is a member. */
  get reachable(): number {
    const { holdVersion = Infinity, versionMin = baseVersion } = this.#parts;
    return Math.max(holdVersion, versionMin, this.#agreement.versions.pinned);
  }

  get status(): VersionStatus {
    const { definition, store, active } = this.#parts;
    const { versions, waitingFor } = this.#agreement;
    const supported = currentVersion(definition);
    return {
      supported,
      stored: store?.writtenVersion ?? versions.pinned,
      agreed: versions.agreed,
      active: definition.versions?.switchover === undefined ? supported : active(),
      waitingFor,
    };
  }

  /** Handles an out-of-band message. Returns `false` if it is not about versions. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    return this.#agreement.receive(source, bytes);
  }

  /** The members agreed on `version` in the bootstrap. Call it before the transport enters the cluster. */
  adopt(version: number): void {
    this.#agreement.adopt(version);
  }

  /** The host runs in the cluster `birth`. */
  start(birth: number): void {
    const { definition, environment } = this.#parts;
    this.#isStarted = true;
    if (currentVersion(definition) > baseVersion)
      this.#stopTicking = every(environment.timers, askPeriodsPerTick * environment.askPeriodMs, () => {
        this.#agreement.tick();
        this.offer();
      });
    this.#agreement.start(birth);
    this.offer();
  }

  stop(): void {
    this.#stopTicking?.();
    this.#agreement.stop();
  }

  /**
   * Gives the protocol the agreed version, unless that is active. It is repeated, because a replicated system ignores
   * the input on a follower, and a leader's proposal can be lost.
   */
  offer(): void {
    const { definition, active } = this.#parts;
    const { agreed } = this.#agreement.versions;
    const switchover = definition.versions?.switchover;
    if (switchover === undefined || (active() ?? baseVersion) >= agreed) return;
    this.#parts.offer(switchover.message(agreed));
  }

  #durably(write: () => void): boolean {
    try {
      write();
      return true;
    } catch (error) {
      if (!(error instanceof JournalWriteError)) throw error;
      this.#parts.onDiskFailure(error);
      return false;
    }
  }
}
