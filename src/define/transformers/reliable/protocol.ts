/** The protocol of a node with acknowledged streams to its peers (README.md), around that of its inner system. */

import {
  type ActionProtocol,
  type ActionStep,
  actionsOf,
  anyKind,
  uncheckedProtocolOf,
} from '../../../protocol/actions.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import type { Successor } from '../../../protocol/protocol.js';
import { bootSource } from '../../../spec/boot.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { add, successor } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import type { ProtocolLayer } from '../../compose/protocol.js';
import type { Streamed, StreamSettings } from './messages.js';

/** What a node has sent to one peer. */
export interface Stream<M> {
  readonly acknowledged: number;
  readonly unacknowledged: readonly M[];
  /** 0 if nothing is unacknowledged. */
  readonly resendAtMs: number;
}

/** A node. `S` is its state in the inner system. The maps have one entry for each peer. */
export interface StreamedState<S, M> {
  readonly inner: S;
  readonly me: EndPoint;
  readonly streams: PersistentMap<EndPoint, Stream<M>>;
  readonly received: PersistentMap<EndPoint, number>;
  readonly confirmed: PersistentMap<EndPoint, number>;
}

type Next<S, M> = Successor<StreamedState<S, M>, Streamed<M>>;

const delivers = <S, M>({ received }: StreamedState<S, M>, { source, message }: Packet<Streamed<M>>): boolean =>
  message.tag === 'data' ? message.number === received.get(source) : message.tag === 'direct' && !received.has(source);

/** The acknowledgement that a packet gets in state `s`, if it is a peer's data. */
const ackFor = <S, M>(s: StreamedState<S, M>, { source, message }: Packet<Streamed<M>>): Packet<Streamed<M>>[] => {
  const count = message.tag === 'data' ? s.received.get(source) : undefined;
  return count === undefined ? [] : [{ source: s.me, target: source, message: { tag: 'ack', count } }];
};

/** Whether the packet acknowledges some unacknowledged messages, and none that was not sent. */
const acknowledges = <S, M>({ streams }: StreamedState<S, M>, { source, message }: Packet<Streamed<M>>): boolean => {
  const stream = streams.get(source);
  if (stream === undefined || message.tag !== 'ack') return false;
  return message.count > stream.acknowledged && message.count - stream.acknowledged <= stream.unacknowledged.length;
};

const follow = <S, M>(
  before: StreamedState<S, M>,
  { packet, timeMs = 0 }: ActionStep<Streamed<M>>,
  next: Successor<S, M>,
  resendMs: number,
): Next<S, M> => {
  let { streams, received } = before;
  if (packet?.message.tag === 'data') received = received.set(packet.source, successor(packet.message.number));
  const sends = next.sends.map(({ source, target, message }): Packet<Streamed<M>> => {
    const stream = streams.get(target);
    if (stream === undefined) return { source, target, message: { tag: 'direct', message } };
    const { acknowledged, unacknowledged } = stream;
    const resendAtMs = unacknowledged.length === 0 ? add(timeMs, resendMs) : stream.resendAtMs;
    streams = streams.set(target, { acknowledged, unacknowledged: [...unacknowledged, message], resendAtMs });
    return { source, target, message: { tag: 'data', number: add(acknowledged, unacknowledged.length), message } };
  });
  return { state: { ...before, inner: next.state, streams, received }, sends };
};

const dueMs = <M>({ unacknowledged, resendAtMs }: Stream<M>): number =>
  unacknowledged.length === 0 ? Infinity : resendAtMs;

const ownActions = <S, M>(resendMs: number) => {
  type State = StreamedState<S, M>;
  const { on, onAt, choosing } = actionsOf<State, Streamed<M>>();
  const retransmit = (s: State, nowMs: number, target: EndPoint): Next<S, M> | undefined => {
    const stream = s.streams.get(target);
    if (stream === undefined || stream.unacknowledged.length === 0) return undefined;
    return {
      state: { ...s, streams: s.streams.set(target, { ...stream, resendAtMs: add(nowMs, resendMs) }) },
      sends: stream.unacknowledged.map((message, i) => ({
        source: s.me,
        target,
        message: { tag: 'data', number: add(stream.acknowledged, i), message },
      })),
    };
  };
  const whenDue = choosing<EndPoint>((s, _, nowMs) =>
    [...s.streams].flatMap(([peer, stream]) => (dueMs(stream) <= nowMs ? [peer] : [])),
  ).at((s) => Math.min(...[...s.streams.values()].map(dueMs)), retransmit);
  const unconfirmed = ({ received, confirmed }: State): readonly EndPoint[] =>
    [...received].flatMap(([peer, count]) => (confirmed.get(peer) === count ? [] : [peer]));
  return {
    // Not part of the delivery: a host cannot tell where among its inner host's sends each `ack` would belong.
    confirm: choosing(unconfirmed).when((s, target) => {
      const count = s.received.get(target);
      if (count === undefined || count === s.confirmed.get(target)) return undefined;
      const state = { ...s, confirmed: s.confirmed.set(target, count) };
      return { state, sends: [{ source: s.me, target, message: { tag: 'ack', count } }] };
    }),
    acknowledge: onAt('ack', (s, packet, nowMs) => {
      const { source } = packet;
      const { count } = packet.message;
      const stream = s.streams.get(source);
      if (stream === undefined || !acknowledges(s, packet)) return undefined;
      const unacknowledged = stream.unacknowledged.slice(count - stream.acknowledged);
      const resendAtMs = unacknowledged.length === 0 ? 0 : add(nowMs, resendMs);
      const streams = s.streams.set(source, { acknowledged: count, unacknowledged, resendAtMs });
      return { state: { ...s, streams }, sends: [] };
    }),
    decline: on(anyKind, (s, packet) => (acknowledges(s, packet) ? undefined : { state: s, sends: ackFor(s, packet) })),
    // Allowed before it is due: the model checker's clock stands still, and `resendMs` may change across a restart.
    retransmit: { ...whenDue, act: (s, _, nowMs, peer) => retransmit(s, nowMs, peer) } satisfies typeof whenDue,
  };
};

/** Streams for `inner`, between the nodes that `nodesOf` names. */
export const streamedProtocol = <C, S, M, Step>(
  inner: ActionProtocol<C, S, M, Step>,
  nodesOf: (constants: C) => readonly EndPoint[],
  { resendMs, windowMax }: StreamSettings,
): ProtocolLayer<C, S, M, StreamedState<S, M>, Streamed<M>> => {
  const init = (constants: C, me: EndPoint): StreamedState<S, M> => {
    const peers = nodesOf(constants).filter((node) => node !== me);
    const empty: Stream<M> = { acknowledged: 0, unacknowledged: [], resendAtMs: 0 };
    return {
      inner: inner.init(constants, me),
      me,
      streams: PersistentMap.of(peers.map((peer) => [peer, empty])),
      received: PersistentMap.of(peers.map((peer) => [peer, 0])),
      confirmed: PersistentMap.of(peers.map((peer) => [peer, 0])),
    };
  };
  return {
    own: uncheckedProtocolOf(`${inner.name}-reliable`, init, ownActions<S, M>(resendMs)) as never,
    wrap: (message) => ({ tag: 'direct', message }),
    unwrap: (message) => (message.tag === 'ack' ? undefined : message.message),
    delivers,
    // Nobody would send the runtime's input or a packet to oneself again.
    holdsBack: ({ streams, me }, packet) =>
      packet?.source !== bootSource &&
      packet?.source !== me &&
      [...streams.values()].some(({ unacknowledged }) => unacknowledged.length >= windowMax),
    timed: true,
    after: (s, step, next) => follow(s, step, next, resendMs),
  };
};
