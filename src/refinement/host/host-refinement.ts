/**
 * How a system ties its host code to its protocol: the witnesses that turn what the host recorded into protocol steps,
 * and the abstraction function, component by component, so that its cost follows the change (IronFleet, SOSP 2015,
 * section 3.5; the exact meaning is in docs/reduction.md).
 */
import type { Codec } from '../../network/codec/codec.js';
import type { MapValue } from '../../protocol/maps/map-value.js';
import type { ProtocolHost } from '../../protocol/protocol.js';
import type { Check } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { HostTypes } from '../system-types.js';
import type { Transition } from './transition.js';

/** What a witness may refer to: the packets of the step, decoded again by the judge, and the one clock reading. */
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

/** A component that can grow: compared at the keys that changed, and in rolling slices. */
export interface TableComponent<H, S> {
  readonly kind: 'table';
  readonly name: string;
  /** The host's abstract value at `key`, `undefined` where it has none. */
  readonly hostAt: (host: H, key: string | number) => unknown;
  readonly hostKeys: (host: H) => Iterable<string | number>;
  readonly hostSize: (host: H) => number;
  readonly protocol: (state: S) => MapValue<string | number, unknown>;
  /**
   * For entries that are earlier values of a persistent component, and as large: they are compared where they differ
   * from what it is now, so that a new one costs next to nothing.
   */
  readonly copiedFrom?: PersistentComponent<H, S>;
}

/**
 * A component that both sides hold as persistent values (an application's state): compared wherever either side's new
 * value differs from its old one, without sharing memory between the sides.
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

/** A property of one protocol step of one host, judged on a node at every step. */
export interface StepInvariant<S> {
  readonly name: string;
  readonly source: string;
  readonly check: (before: S, after: S) => Check;
}

/**
 * Whether the spec allows a step of the protocol, as far as one node can tell; `undefined` where it has nothing to say,
 * since the step executes nothing.
 */
export type ServiceCheck<T extends HostTypes> = (transition: Transition<T>) => Check | undefined;

/** Everything that the judge of a node knows about a system. */
export interface HostRefinement<T extends HostTypes> {
  readonly protocol: ProtocolHost<T['constants'], T['state'], T['message'], T['step']>;
  readonly codec: Codec<T['message']>;
  /**
   * The protocol step that the host claims to have made, `undefined` if the record makes no sense; a wrong claim can
   * only cause an alarm.
   */
  readonly witness: (action: T['action'], context: StepContext<T['message']>) => T['step'] | undefined;
  readonly components: readonly Component<T['host'], T['state']>[];
  readonly stepInvariants: readonly StepInvariant<T['state']>[];
  /**
   * For traces: the state without what the constants give back, and that put back into the state in which a host
   * starts.
   */
  readonly trace: {
    readonly strip: (state: T['state']) => unknown;
    readonly restore: (initial: T['state'], stripped: unknown) => T['state'];
  };
}
