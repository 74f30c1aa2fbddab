/** The protocol of a node that takes no packet twice (README.md), around that of its inner system. */

import {
  type ActionProtocol,
  type ActionStep,
  actionsOf,
  anyKind,
  uncheckedProtocolOf,
} from '../../../protocol/actions.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import type { Successor } from '../../../protocol/protocol.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { successor } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import type { ProtocolLayer } from '../../compose/protocol.js';
import { isRuntime, type Numbered } from './messages.js';

/** The numbers that a node has seen of one source. */
export interface Seen {
  /** Every number below it counts as seen. */
  readonly floor: number;
  /** Those above it that were seen, ascending. */
  readonly above: readonly number[];
}

/** A node. `S` is its state in the inner system. */
export interface NumberedState<S> {
  readonly inner: S;
  /** By target: the number of the next packet to it. */
  readonly next: PersistentMap<EndPoint, number>;
  readonly seen: PersistentMap<EndPoint, Seen>;
}

/** A step of the inner system, by its name and with the numbered packet; or one that drops a repeated packet. */
export type NumberedStep<M> = ActionStep<Numbered<M>>;

export const nothingSeen: Seen = { floor: 0, above: [] };

/** Whether `number` was seen, or may have been. */
export const isSeen = ({ floor, above }: Seen, number: number): boolean => number < floor || above.includes(number);

/** With `number` seen as well, of which at most `aboveMax` are kept one by one. */
export const withSeen = (seen: Seen, number: number, aboveMax: number): Seen => {
  let floor = Math.max(seen.floor, number + 1 - aboveMax);
  const above = [...seen.above, number].filter((n) => n >= floor).sort((a, b) => a - b);
  while (above[0] === floor) {
    above.shift();
    floor++;
  }
  return { floor, above };
};

const wrap = <M>(message: M, number: number): Numbered<M> => ({ tag: 'numbered', number, message });

const isNew = <S, M>({ seen }: NumberedState<S>, { source, message }: Packet<Numbered<M>>): boolean =>
  isRuntime(source) || !isSeen(seen.get(source) ?? nothingSeen, message.number);

/** `packet` was consumed, and `sends` get the next numbers of their targets. */
const follow = <S, M>(
  { next, seen }: NumberedState<S>,
  packet: Packet<Numbered<M>> | undefined,
  { state, sends }: Successor<S, M>,
  aboveMax: number,
): Successor<NumberedState<S>, Numbered<M>> => {
  let after = next;
  const numbered = sends.map(({ source, target, message }) => {
    const number = after.get(target) ?? 0;
    after = after.set(target, successor(number));
    return { source, target, message: wrap(message, number) };
  });
  if (packet === undefined || isRuntime(packet.source))
    return { state: { inner: state, next: after, seen }, sends: numbered };
  const { source, message } = packet;
  const taken = withSeen(seen.get(source) ?? nothingSeen, message.number, aboveMax);
  return { state: { inner: state, next: after, seen: seen.set(source, taken) }, sends: numbered };
};

/** Numbers for `inner`, of which at most `aboveMax` are kept for each source. */
export const numberedProtocol = <C, S, M, Step>(
  inner: ActionProtocol<C, S, M, Step>,
  aboveMax: number,
): ProtocolLayer<C, S, M, NumberedState<S>, Numbered<M>> => {
  const { on } = actionsOf<NumberedState<S>, Numbered<M>>();
  const init = (constants: C, me: EndPoint): NumberedState<S> => ({
    inner: inner.init(constants, me),
    next: PersistentMap.empty(),
    seen: PersistentMap.empty(),
  });
  const repeat = on(anyKind, (s, packet) => (isNew(s, packet) ? undefined : { state: s, sends: [] }));
  return {
    own: uncheckedProtocolOf(`${inner.name}-seqnum`, init, { repeat }) as never,
    wrap,
    unwrap: ({ message }) => message,
    delivers: isNew,
    after: (s, { packet }, next) => follow(s, packet, next, aboveMax),
  };
};
