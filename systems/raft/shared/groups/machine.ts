/** What a member's host code needs from the system that it replicates (GROUPS.md, "Host code"). */
import type { Codec, EndPoint } from '../../../../src/host/index.js';
import type { CapturedImage, Image, Pieces } from '../core.js';
import type { Input, LoggedAction, Plan } from './entries.js';
import type { Envelope, InnerMessage } from './messages.js';

/** What host and protocol both know about the inner system's messages. */
export interface InnerMessages {
  readonly envelope: Envelope;
  readonly inputs: Codec<Input>;
  /** Whether a leader tries to answer the message without the log, under this version of the inner protocol. */
  readonly isRead: (message: InnerMessage, version?: number) => boolean;
  /** The inputs that the inner host gets from its runtime before all others. */
  readonly firstInputs: (seed: number) => readonly InnerMessage[];
  /** The action that tells the inner host of a change of clocks, under this version of its protocol, if any. */
  readonly clockAction?: (version: number) => string | undefined;
  /** The version of its protocol from which a leader's appends leave during its sync, if any. */
  readonly earlyAppendsSince?: number;
  /** The version of its protocol from which a leader sends the digest of a snapshot; by default every version. */
  readonly verifiedCopiesSince?: number;
}

/** The effects of a `HostMachine`. */
export interface MachineIo<M> {
  /** Only a leader's messages leave the node. */
  send(target: EndPoint, message: M): void;
  /** Declares a change, as in `StepIo`. */
  touch(component: string, key?: string | number): void;
  /**
   * The time of the log at which this member last saw bulk data in transit to the group `target`, or `-Infinity`. It
   * differs between members, so only `plan` and `dueMs` may use it.
   */
  readonly sendingMs?: (target: EndPoint) => number;
}

/**
 * The imperative code of one replicated host. `take` and `perform` must do exactly what the inner protocol does, on
 * every member. The other methods are policy, and may use state that differs between members.
 */
export interface HostMachine<M> {
  /** Starts an entry or a read, at this time of the log. */
  begin(timeMs: number): void;
  /** Consumes a packet. */
  take(source: EndPoint, message: M): void;
  /** Takes an action, or does nothing if it is not enabled. */
  perform(action: LoggedAction): void;
  /**
   * Answers a read, and returns the witness of that inner action, or null for its first one. If the read would change
   * the state, it does nothing and returns `undefined`.
   */
  answer(source: EndPoint, message: M): unknown;
  /** The leader has accepted a message. Returns about how many bytes it will copy or send, or 0 for few. */
  expect(message: M): number;
  /** The bytes that it has copied or sent so far, if it counts them. A step applies no further entry after too many. */
  readonly workBytes?: number;
  /**
   * The actions for an entry that the leader appends now. `isCurrent` says that all earlier entries with chosen
   * witnesses are applied. Without inputs the result may be `undefined`, and `dueMs` must then have moved on.
   */
  plan(timeMs: number, hasInputs: boolean, isCurrent: boolean): Plan | undefined;
  /** The time of the log at which the machine wants an entry without inputs; `Infinity` for never. */
  dueMs(): number;
  /**
   * The state for a snapshot. Its head and pieces must equal those of the protocol's `StateImage`. With `headState`,
   * receivers verify their copies. It must then equal the stored form of the protocol's state, without the fields that
   * `app` has. There and in `app`, any iterable of pairs other than an array can stand for a map.
   */
  capture(): CapturedImage;
  /** A piece of what `capture` returned as `app`. */
  readonly piece: Pieces['piece'];
  /**
   * Replaces the state, and declares that change. Returns false, and changes nothing, if the image is malformed, or if
   * `verifies` rejects a capture of the new state.
   */
  install(head: Uint8Array, pieces: readonly Uint8Array[], verifies?: (copy: CapturedImage) => boolean): boolean;
  /** Whether the replicated host has left its cluster. */
  readonly hasLeft: boolean;
  /** The active version of its protocol. A system that declares `versions.inGroups` must report it. */
  readonly version?: number | undefined;
}

/** A machine whose state may be a protocol value, which a leader can then send as a split image. */
export interface ValueMachine extends HostMachine<InnerMessage> {
  readonly storedForm?:
    | {
        /** The state as checkpoints store it. */
        readonly capture: () => unknown;
        readonly install: (stored: unknown) => void;
        readonly wholeImageOf: (stored: unknown) => Image;
      }
    | undefined;
}
