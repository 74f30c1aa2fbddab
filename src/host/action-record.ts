/** The ghost records in which a host reports its actions to the judge. */

/**
 * A protocol action that the host has just taken, for the judge to replay. `index` is the packet that it consumed,
 * counted from 0 among the packets that the step received or, with `toSelf`, delivered to itself. `witness` holds the
 * choices that the protocol leaves to the host. A wrong record can cause a false alarm, but cannot hide a bug.
 */
export interface ActionRecord<N extends string = string> {
  readonly action: N;
  readonly index?: number;
  readonly toSelf?: boolean;
  readonly witness?: unknown;
}
