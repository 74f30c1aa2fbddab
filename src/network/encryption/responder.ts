/** The responder's side of handshakes. It is rate-limited, and no reply is longer than its request. */
import type { EndPoint } from '../../spec/endpoint.js';
import { Channel, indexIn } from './channel.js';
import { bodyAt, cookieBytes, datagramOf, lengthOf, prologueOf, statuses } from './datagrams.js';
import { HelloGate } from './hello-gate.js';
import type { Marks } from './marks.js';
import { type KeyPair, respond } from './noise.js';

/** The dependencies of a `Responder`. */
export interface ResponderParts {
  readonly clusterName: string;
  readonly ownKeys: () => readonly KeyPair[];
  readonly random: (bytes: number) => Buffer;
  /** Why `key` is not authorized at `source`, or `undefined` if it is. */
  readonly objectionTo: (source: EndPoint, key: Buffer) => string | undefined;
  readonly newIndex: (peer: EndPoint) => number;
  readonly marks: Marks;
  readonly emit: (target: EndPoint, datagram: Buffer) => void;
}

/** The outcome of a hello: a channel that the peer has not confirmed yet, or the reason for rejecting it. */
export type HelloOutcome = Channel | { readonly objection: string } | 'droppedForged' | 'droppedBusy';

/** Answers a transport's incoming handshakes. */
export class Responder {
  readonly #parts: ResponderParts;
  readonly #gate: HelloGate;

  constructor(parts: ResponderParts, nowMs: number) {
    this.#parts = parts;
    this.#gate = new HelloGate(parts.random, parts.marks, nowMs);
  }

  /** Handles a hello. `isKnown` means that the source is a member or an administrator, or already has a channel. */
  onHello(source: EndPoint, datagram: Uint8Array, isKnown: boolean, nowMs: number): HelloOutcome {
    const { clusterName, ownKeys, random, objectionTo, newIndex, emit } = this.#parts;
    const remoteIndex = indexIn(datagram);
    const noiseAt = bodyAt + cookieBytes;
    const verdict = this.#gate.judge(source, datagram.subarray(bodyAt, noiseAt), isKnown, nowMs);
    if (verdict === 'askForCookie') {
      const cookie = datagramOf('cookie', remoteIndex, lengthOf.cookie);
      cookie.set(this.#gate.cookieFor(source), bodyAt);
      emit(source, cookie);
    }
    if (verdict !== 'take') return 'droppedBusy';
    let begun: ReturnType<typeof respond>;
    const own = ownKeys().find((pair) => {
      begun = respond(pair, prologueOf(clusterName, remoteIndex), datagram.subarray(noiseAt));
      return begun !== undefined;
    });
    if (own === undefined || begun === undefined) return 'droppedForged';
    const objection = objectionTo(source, begun.remote);
    const index = newIndex(source);
    const told = Buffer.alloc(5);
    told[0] = objection === undefined ? statuses.taken : statuses.refused;
    told.writeUInt32BE(index, 1);
    const { message, keys } = begun.answer(told, random(32));
    const answer = datagramOf('answer', remoteIndex, lengthOf.answer);
    answer.set(message, bodyAt);
    emit(source, answer);
    if (objection !== undefined) return { objection };
    const key = begun.remote.toString('base64');
    const ownKey = own.publicKey;
    return new Channel({ peer: source, key, ownKey, index, remoteIndex, keys, isMine: false, madeAtMs: nowMs });
  }

  /**
   * Notifies `source` that this side has no channel with `index`. The hint is unauthenticated and only triggers a new
   * handshake, so that peers reconnect immediately after a restart.
   */
  sayLost(source: EndPoint, index: number, nowMs: number): void {
    if (this.#gate.maySayLost(source, nowMs)) this.#parts.emit(source, datagramOf('lost', index, lengthOf.lost));
  }
}
