/**
 * The mapping from host code to its protocol. Witnesses turn the host's action records into protocol steps. The
 * abstraction function is split into components, so that its cost is proportional to the change (IronFleet, SOSP 2015,
 * section 3.5; src/REDUCTION.md).
 */
import type { Codec } from '../../network/codec/codec.js';
import type { MapValue } from '../../protocol/maps/map-value.js';
import type { ProtocolHost } from '../../protocol/protocol.js';
import type { Check } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { HostTypes } from '../system-types.js';
import type { Transition } from './transition.js';

/** The inputs that a witness may refer to: the step's packets, decoded again by the judge, and its clock reading. */
export interface StepContext<M> {
  readonly me: EndPoint;
  readonly received: readonly Packet<M>[];
  readonly toSelf: readonly Packet<M>[];
  readonly timeMs: number | undefined;
}

/** A small component. The judge computes both sides in full, and compares them by value. */
export interface WholeComponent<H, S> {
  readonly kind: 'whole';
  readonly name: string;
  readonly host: (host: H) => unknown;
  readonly protocol: (state: S) => unknown;
}

/**
 * A component that can grow. Each step compares the keys that changed, and the other keys are compared a few at a time.
 */
export interface TableComponent<H, S> {
  readonly kind: 'table';
  readonly name: string;
  /** The host's abstract value at `key`, or `undefined` if there is none. */
  readonly hostAt: (host: H, key: string | number) => unknown;
  readonly hostKeys: (host: H) => Iterable<string | number>;
  readonly hostSize: (host: H) => number;
  readonly protocol: (state: S) => MapValue<string | number, unknown>;
  /**
   * Set if the entries are snapshots of a persistent component. Only their differences from its current value are
   * compared, so a new snapshot costs almost nothing.
   */
  readonly copiedFrom?: PersistentComponent<H, S>;
  /**
   * Lets a deployed host keep the protocol's bytes of an entry that was just found equal to its own. The judge cannot
   * see a later change of those bytes in place, so the simulator never calls it.
   */
  readonly adopt?: (host: H, key: string | number, value: unknown) => void;
}

/**
 * A component that both sides hold as an immutable value, such as an application's state. The judge compares the parts
 * that either side changed. The two sides need not share memory.
 */
export interface PersistentComponent<H, S> {
  readonly kind: 'persistent';
  readonly name: string;
  readonly host: (host: H) => unknown;
  readonly protocol: (state: S) => unknown;
}

/**
 * One part of the abstraction function, which maps the host's state `H` to the protocol's state `S`. Together, the
 * components must cover the whole protocol state.
 */
export type Component<H, S> = WholeComponent<H, S> | TableComponent<H, S> | PersistentComponent<H, S>;

/** A property of one protocol step of one host. A node checks it whenever its judge replays a step. */
export interface StepInvariant<S> {
  readonly name: string;
  readonly source: string;
  readonly check: (before: S, after: S) => Check;
}

/**
 * Checks a protocol step against the spec, as far as a single node can. Returns `undefined` if the step executes no
 * request, and so there is nothing to check.
 */
export type ServiceCheck<T extends HostTypes> = (transition: Transition<T>) => Check | undefined;

/** Everything that the judge of a node knows about a system. */
export interface HostRefinement<T extends HostTypes> {
  readonly protocol: ProtocolHost<T['constants'], T['state'], T['message'], T['step']>;
  readonly codec: Codec<T['message']>;
  /**
   * Turns an action record into the protocol step that it claims, or `undefined` if the record is invalid. A wrong
   * claim can cause a false alarm, but cannot hide a bug.
   */
  readonly witness: (action: T['action'], context: StepContext<T['message']>) => T['step'] | undefined;
  readonly components: readonly Component<T['host'], T['state']>[];
  readonly stepInvariants: readonly StepInvariant<T['state']>[];
  /** The stored form of a state. `strip` removes the fixed fields, and `restore` takes them from the initial state. */
  readonly trace: {
    readonly strip: (state: T['state']) => unknown;
    readonly restore: (initial: T['state'], stripped: unknown) => T['state'];
    /** For a state that holds copies of itself in transit. Checkpoints wait for their end, and a restart drops them. */
    readonly transfers?: {
      /** The state without its transfers, or the same object if it has none. */
      readonly without: (state: T['state']) => T['state'];
      /** Builds with a lower protocol version kept transfers across a restart. The audit needs to know that. */
      readonly droppedSince?: number;
    };
    /**
     * The protocol version from which a restart may continue the WAL without a checkpoint. Releases up to 0.4.0 take
     * such a directory for damaged, so no build on them may support this version.
     */
    readonly continuesWalSince?: number;
  };
}
