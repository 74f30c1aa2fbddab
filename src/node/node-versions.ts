/** Connects the agreement on protocol versions to a served node: its transport, its data directory and its protocol. */
import type { AsideTransport } from '../birth/aside-lane.js';
import { VersionAgreement } from '../birth/version-agreement.js';
import { JournalWriteError } from '../host/journal/index.js';
import type { LocalDoor, RunningNode } from '../host/node.js';
import type { Transport } from '../network/transport.js';
import type { SystemDefinition } from '../refinement/definition.js';
import type { HostTypes } from '../refinement/system-types.js';
import { baseVersion, currentVersion } from '../refinement/versions.js';
import type { EndPoint } from '../spec/endpoint.js';
import { versionSource } from '../spec/version-source.js';
import type { NodeStore } from '../storage/node-store.js';
import type { ServeOptions } from './serve-options.js';

const tickMs = 1000;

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

/** What `NodeVersions` needs. */
export interface NodeVersionsParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly transport: Transport<T['message']>;
  /** Absent for a node in memory. */
  readonly store: NodeStore<T> | undefined;
  readonly options: Pick<ServeOptions, 'holdVersion' | 'onTooOld' | 'onOutdatedPeer'>;
  readonly contacts: readonly EndPoint[];
  readonly members: () => readonly EndPoint[];
  readonly active: () => number | undefined;
  readonly onDiskFailure: (error: Error) => void;
}

/** The protocol versions of one node. */
export class NodeVersions<T extends HostTypes> {
  /** The transport without the advertisements, for the bootstrap. */
  readonly transport: AsideTransport;
  readonly #parts: NodeVersionsParts<T>;
  readonly #agreement: VersionAgreement;
  #door: LocalDoor<T['message']> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;

  constructor(parts: NodeVersionsParts<T>) {
    const { definition, transport, store, options, contacts, members } = parts;
    const current = currentVersion(definition);
    const switches = definition.versions?.switchover !== undefined;
    const agreement = new VersionAgreement({
      me: transport.me,
      current,
      proposed: switches ? Math.min(current, options.holdVersion ?? current) : baseVersion,
      stored: store?.versions ?? { pinned: baseVersion, agreed: baseVersion },
      contacts,
      members,
      send: (target, message) => transport.sendAside(target, message),
      store: (versions) => this.#durably(() => store?.raiseVersions(versions)),
      onAgreed: (version) => {
        transport.raiseVersion(version);
        this.#offer();
      },
      onTooOld: (version, peer) => options.onTooOld?.({ version, supported: current, peer }),
      onOutdatedPeer: (peer, version) => options.onOutdatedPeer?.({ peer, version, agreed: agreement.versions.agreed }),
    });
    this.#parts = parts;
    this.#agreement = agreement;
    transport.onOlderVersion((source, version) => agreement.lags(source, version));
    this.transport = {
      me: transport.me,
      counters: transport.counters,
      onAside: (callback) =>
        transport.onAside((source, bytes) => {
          if (!agreement.receive(source, bytes)) callback(source, bytes);
        }),
      sendAside: (target, bytes) => transport.sendAside(target, bytes),
      enter: (standing) => {
        transport.enter({ ...standing, configuration: agreement.versions.agreed });
        this.#start(standing.birth);
      },
    };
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

  /** The node runs: agreed versions go to its protocol. */
  attach(node: RunningNode<T['message'], T['action']>): void {
    if (this.#parts.definition.versions?.switchover === undefined) return;
    this.#door = node.openDoor(versionSource, () => undefined);
    // The agreement can be complete before the node runs, as in a cluster of one. The next tick is a second away.
    this.#offer();
  }

  stop(): void {
    this.#stopped = true;
    clearInterval(this.#timer);
    this.#agreement.stop();
  }

  #start(birth: number): void {
    if (this.#stopped) return;
    this.#agreement.start(birth);
    this.#offer();
    if (currentVersion(this.#parts.definition) === baseVersion) return;
    this.#timer = setInterval(() => {
      this.#agreement.tick();
      this.#offer();
    }, tickMs).unref();
  }

  /** Repeated, because a replicated system ignores the input on a follower, and a leader's proposal can be lost. */
  #offer(): void {
    const { definition, active } = this.#parts;
    const { agreed } = this.#agreement.versions;
    const switchover = definition.versions?.switchover;
    if (switchover === undefined || (active() ?? baseVersion) >= agreed) return;
    const message = switchover.message(agreed);
    this.#door?.put(message, definition.refinement.codec.encode(message));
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
