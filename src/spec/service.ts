/** Services: the centralized specs that clients rely on (IronFleet, SOSP 2015, section 3.1). */
import type { Check } from './check.js';
import type { EndPoint } from './endpoint.js';
import type { Packet } from './packet.js';
import type { O } from './prelude.js';

/** A spec's read-only view of all packets ever sent. */
export interface SentSet<M> {
  /** Whether an equal packet was ever sent. */
  readonly has: (packet: Packet<M>) => boolean;
  readonly packets: () => Iterable<Packet<M>>;
  /** The packets from `source`, in the order in which they were first sent. Do not modify the result. */
  readonly from: (source: EndPoint) => readonly Packet<M>[];
}

/**
 * A spec: a single state machine that defines what clients may observe. `S` is its state, `Step` is one atomic step
 * including any choices, and `M` is the message type. Nothing checks a spec, so keep it short enough to review.
 */
export interface Service<S, Step, M> {
  readonly name: string;
  readonly init: S;
  /** Set by a system that states no spec. The simulator then leaves out its self-tests of spec checks. */
  readonly unspecified?: true;
  /** The state after `step`, or `O.none` if the spec does not allow the step. */
  readonly next: (state: S, step: Step) => O.Option<S>;
  /**
   * Checks that a reply is allowed by `state` and by the packets `sent` earlier. Return `holds` for packets that
   * clients never see.
   */
  readonly justifies: (state: S, packet: Packet<M>, sent: SentSet<M>) => Check;
  /** Checks that clients really sent the requests that `step` executes. */
  readonly asked: (step: Step, sent: SentSet<M>) => Check;
}
