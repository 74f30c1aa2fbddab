/** The comparison of two multisets of packets. */
import type { Packet } from '../../spec/packet.js';
import { equalValues, showValue } from '../values/index.js';

/** A packet that one side has more often than the other. */
export interface SendsDifference {
  readonly [evidence: string]: unknown;
  readonly protocolOnly?: string;
  readonly hostOnly?: string;
}

/** Called with each packet of the protocol and the host's matching packet. */
export type OnSame<M> = (protocol: Packet<M>, host: Packet<M>) => void;

/**
 * The index of the protocol's first packet that equals the host's, or -1. A mismatch is normal in this search, so it
 * builds no evidence, which would cost far more than the comparison.
 */
export const indexOfSent = <M>(protocol: readonly Packet<M>[], host: Packet<M>, onSame?: OnSame<M>): number => {
  const index = protocol.findIndex(
    ({ source, target, message }) =>
      source === host.source && target === host.target && equalValues(message, host.message),
  );
  if (index >= 0) onSame?.(protocol[index] as Packet<M>, host);
  return index;
};

const noMore = (): object => ({});

/**
 * Returns `undefined` if the two multisets of packets are equal. It is fastest if their order matches too. `about` adds
 * evidence about the packet that differs.
 */
export const sendsDiffer = <M>(
  protocol: readonly Packet<M>[],
  host: readonly Packet<M>[],
  onSame?: OnSame<M>,
  about: (packet: Packet<M>) => object = noMore,
): SendsDifference | undefined => {
  const rest: Packet<M>[] = [];
  const unmatched: Packet<M>[] = [];
  // Cache the last equal pair, because a broadcast repeats it for each target.
  let sameLeft: M | undefined;
  let sameRight: M | undefined;
  const same = (a: Packet<M>, b: Packet<M>): boolean => {
    if (a.target !== b.target || a.source !== b.source) return false;
    if (a.message === sameLeft && b.message === sameRight) return true;
    if (!equalValues(a.message, b.message)) return false;
    sameLeft = a.message;
    sameRight = b.message;
    return true;
  };
  const longest = Math.max(protocol.length, host.length);
  for (let i = 0; i < longest; i++) {
    const a = protocol[i];
    const b = host[i];
    if (a !== undefined && b !== undefined && same(a, b)) {
      onSame?.(a, b);
      continue;
    }
    if (a !== undefined) unmatched.push(a);
    if (b !== undefined) rest.push(b);
  }
  for (const a of unmatched) {
    const i = rest.findIndex((b) => same(a, b));
    if (i < 0)
      return {
        ...about(a),
        protocolOnly: showValue(a),
        hostOnly: rest[0] === undefined ? 'nothing' : showValue(rest[0]),
      };
    onSame?.(a, rest[i] as Packet<M>);
    rest.splice(i, 1);
  }
  return rest[0] === undefined
    ? undefined
    : { ...about(rest[0]), protocolOnly: 'nothing', hostOnly: showValue(rest[0]) };
};
