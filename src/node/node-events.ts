/** The events that a node reports to the program that runs it. */

import type { Problem } from '../platform/problem.js';
import type { Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import type { Refusal } from './bootstrap/host.js';
import type { Waiting } from './bootstrap/participation.js';
import type { MonitorStatus } from './node-monitor.js';
import type { SetAside } from './storage/storage-guard.js';

/** A refused step, for the log, and its trace. */
export interface RefusedStep {
  /** Whether the node continues, with the protocol in place of the host code. */
  readonly goesOn: boolean;
  /** Whether the node's next start replaces its state with the majority's. */
  readonly isRepairable?: boolean;
  readonly violation: Violation;
  readonly step: number;
  /** The trace file's text, for `replay`; `undefined` if no judge kept the protocol's state. */
  readonly trace: () => string | undefined;
}

/** A node's cluster ID (`birth`) and incarnation ID (`life`). */
export interface TakenPart {
  readonly birth: number;
  readonly life: number;
}

/** The events that `ServeOptions` receives unchanged. */
export interface NodeEvents {
  /** A violation. Step 0 means that the host had not begun, as after a wrong `restore`. */
  readonly onRefused: (refused: RefusedStep) => void;
  /** Gets the same violation first, before the node records it on a disk that may hang. It must not end the node. */
  readonly onRefusing?: (refused: RefusedStep) => void;
  /**
   * The node has become a voting member. Called once, before any packet that depends on this is sent. Throwing stops
   * the node.
   */
  readonly onBirth: (taken: TakenPart) => void;
  /** The node is new or lost its state, and asks the members to admit it. `onBirth` follows once they have. */
  readonly onReturning: () => void;
  /** A node with `--auto-join` and without state will not bootstrap, and asks to join the running cluster. */
  readonly onAutoJoin?: () => void;
  /** The data directory is a copy, and the node waits for these peers, by ID, to say whether it is outdated. */
  readonly onAwaitingWitnesses?: (peers: readonly string[]) => void;
  /** The first node begins or ends its wait for consent to found the cluster (`NodeStart.mayFound`). */
  readonly onAwaitingConsent?: (isAwaiting: boolean) => void;
  /** These members, a majority, have a different cluster ID. Called once; the caller stops the node. */
  readonly onOtherBirth?: (members: readonly EndPoint[]) => void;
  /** The node's storage was damaged or rolled back. It has moved the files, and rejoins as a new incarnation. */
  readonly onStorageSetAside?: (setAside: SetAside) => void;
  /** The files that release 0.8.0 had moved to `subdirectory` are intact, and the node runs on them again. */
  readonly onStorageTakenBack?: (subdirectory: string) => void;
  /**
   * A peer that was silent at the start has shown that the storage was rolled back. The node has stopped, and its next
   * start treats the storage as lost. Called once; the caller ends the node. Without it, `onRefused` is called.
   */
  readonly onStorageRolledBack?: (finding: string) => void;
  /** The store that the node is about to copy exceeds its memory limit. Called once. */
  readonly onStoreTooLarge?: (usedBytes: number, limitBytes: number) => void;
  /** The node has not installed a copy of the state that `from` sent. It may not have joined its cluster yet. */
  readonly onCopyDiscarded?: (from: EndPoint, reason: 'differs' | 'refused') => void;
  /** The node was removed from the cluster, which can do without it now. Called once. */
  readonly onLeft?: () => void;
  /** The parameters that the nodes agree on while they run: at first, and whenever one has changed. */
  readonly onParameters?: (parameters: Readonly<Record<string, number>>) => void;
  /** The peers that the node is waiting for, or those whose settings differ, have changed. */
  readonly onWaiting: (waiting: Waiting) => void;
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
  /** Host code threw in a call between two steps, and the node continues. Reported once per kind of call. */
  readonly onHostThrew?: (message: string) => void;
  /** The protocol runs in place of the host code after a restart, because the system has no `restore`. */
  readonly onNoRestore?: () => void;
  /** A system with a monitor is about to take its first step, or its monitor has resumed after a warning. */
  readonly onMonitored?: (status: MonitorStatus) => void;
  /**
   * The monitor refused a step, which the node takes all the same. `trace` works only during this call. With
   * `earlierStart`, recovery found the step in the WAL of that start, and there is no trace.
   */
  readonly onMonitorWarning?: (refused: RefusedStep, earlierStart?: number) => void;
  /** The node has removed the mark of an earlier refusal, because its monitor does not stop it now. */
  readonly onRefusalOverridden?: () => void;
}

/** All events of a node. */
export interface NodeListener extends NodeEvents {
  /** The node has stopped before its first step, because it cannot use its storage. */
  readonly onCannotStart: (why: Problem) => void;
  /** The cluster does not accept this node. */
  readonly onExcluded: (refusal: Refusal) => void;
}

/** A failure of the disk, as `onRefused` reports it. */
export const diskFailure = (message: string): Violation => ({
  code: 'JOURNAL_NOT_WRITTEN',
  rule: 'a step is on the disk before its packets leave',
  evidence: { message },
});
