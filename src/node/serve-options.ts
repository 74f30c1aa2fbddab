/** How a node of `serve` is to be run, and what it tells who runs it. */
import type * as dgram from 'node:dgram';
import type { Refusal } from '../birth/host.js';
import type { Waiting } from '../birth/participation.js';
import type { NameOptions } from '../network/names/options.js';
import type { Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import type { SetAside } from '../storage/storage-guard.js';
import type { ReportSource } from '../system/monitoring/report-server.js';
import type { CheckLevel } from './node-judge.js';
import type { NodeTimes } from './node-times.js';

/** A refused step, for the log, and its trace. */
export interface RefusedStep {
  /** Whether the node goes on, by its protocol alone. */
  readonly goesOn: boolean;
  readonly violation: Violation;
  readonly step: number;
  /** The text of a file that `replay` opens; `undefined` where no judge kept the protocol's state. */
  readonly trace: () => string | undefined;
}

/** What a node takes part in. */
export interface TakenPart {
  readonly birth: number;
  readonly life: number;
}

/** How a node is to be run, and what it tells. */
export interface ServeOptions {
  readonly me: EndPoint;
  readonly check: CheckLevel;
  /** Another resolver for host names, and a callback for their events. */
  readonly names?: Pick<NameOptions, 'resolve' | 'onEvent'>;
  /** Another dgram module, where datagrams travel otherwise. */
  readonly dgram?: typeof dgram;
  /** Whether the protocol goes on in the host's place once a step of it was refused; else the node stops. */
  readonly understudy?: boolean;
  /** The folder in which the node keeps what it must remember; none for a node in memory. */
  readonly dataDir?: string | undefined;
  /** Whether the node lost its folder, and asks the others to let it in again. */
  readonly join?: boolean;
  /** The folder into which the node writes its journal, if it does. */
  readonly journal?: string | undefined;
  readonly onRefused: (refused: RefusedStep) => void;
  /**
   * Asked once the node's address is its own: that it took part before and has forgotten, and why it then cannot start,
   * in one sentence. It starts all the same where its system lets it in again.
   */
  readonly objection: () => string | undefined | Promise<string | undefined>;
  /**
   * The node takes part, and the others count on it. Called once, before anything leaves that rests on it. Throwing
   * stops the node.
   */
  readonly onBirth: (taken: TakenPart) => void;
  /** The node has forgotten what it promised, and asks the others to let it in again; `onBirth` comes once they did. */
  readonly onReturning: () => void;
  /**
   * The node cannot take part: it has forgotten, or differs. Called once, and then nothing else is. `mayJoin`: whether
   * the others would let it in with `join`.
   */
  readonly onExcluded: (refusal: Refusal, mayJoin: boolean) => void;
  /** Most members, these, take part in another birth than the node does. Called once; the caller ends the node. */
  readonly onOtherBirth?: (members: readonly EndPoint[]) => void;
  /**
   * Its folder cannot be written now that it is to take part, and why. Called once; the caller ends the node. Without
   * it `onRefused` is told, as of a disk that fails later.
   */
  readonly onFolderFault?: (why: string) => void;
  /** The node's storage was damaged or rolled back. It has moved the files, and rejoins as a new incarnation. */
  readonly onStorageSetAside?: (setAside: SetAside) => void;
  /**
   * A peer that was silent at the start has shown that the storage was rolled back. The node has stopped, and its next
   * start treats the storage as lost. Called once; the caller ends the node. Without it, `onRefused` is called.
   */
  readonly onStorageRolledBack?: (finding: string) => void;
  /** Nothing but the node's address keeps a second process out of its folder. */
  readonly onUnlocked?: (message: string) => void;
  /** The node was removed from the cluster, which can do without it now. Called once. */
  readonly onLeft?: () => void;
  /** The parameters that the nodes agree on while they run: at first, and whenever one has changed. */
  readonly onParameters?: (parameters: Readonly<Record<string, number>>) => void;
  /** Something changed in what the node waits for, or in who differs from it. */
  readonly onWaiting: (waiting: Waiting) => void;
  /** Somebody runs a build that this one does not understand (`TransportOptions.onOtherBuild`). */
  readonly onOtherBuild?: (source: EndPoint, version: number) => void;
  /** The highest protocol version that this node proposes to the cluster; by default that of its build. */
  readonly holdVersion?: number | undefined;
  /** The data directory was written under the protocol version `from`, and is now of version `to`. */
  readonly onMigrated?: (versions: { readonly from: number; readonly to: number }) => void;
  /** The cluster uses a protocol version that this build does not support. Called once; the caller ends the node. */
  readonly onTooOld?: (found: {
    readonly version: number;
    readonly supported: number;
    readonly peer: EndPoint;
  }) => void;
  /** A node is ignored because it uses a protocol version below the agreed one. */
  readonly onOutdatedPeer?: (found: {
    readonly peer: EndPoint;
    readonly version: number;
    readonly agreed: number;
  }) => void;
  /** The node has read its data directory, if it has one. `isRestart`: it had joined a cluster before. */
  readonly onRecovered?: (isRestart: boolean) => void;
  /** What the node tells monitoring tools. Without it, their requests are dropped. */
  readonly report?: ReportSource;
  /** Where the node counts how long its work takes, if it does. */
  readonly times?: NodeTimes | undefined;
  /** Host code threw when it was asked something between two steps; the node goes on. Once for each question. */
  readonly onHostThrew?: (message: string) => void;
  /** A durable node could not write its state, and why. It goes on, and its records grow until it can. */
  readonly onStateNotWritten: (message: string) => void;
}

/** A first state that the protocol does not start in: the node must not start. */
export class InitViolation extends Error {
  override readonly name = 'InitViolation';
  readonly violation: Violation;

  constructor(violation: Violation) {
    super(violation.rule);
    this.violation = violation;
  }
}
