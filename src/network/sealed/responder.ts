/** The side of handshakes that answers them: as many as there is time for, and never more bytes than it was sent. */
import type { EndPoint } from '../../spec/endpoint.js';
import { Channel, indexIn } from './channel.js';
import { bodyAt, cookieBytes, datagramOf, lengthOf, prologueOf, statuses } from './datagrams.js';
import { HelloGate } from './hello-gate.js';
import type { Marks } from './marks.js';
import { type KeyPair, respond } from './noise.js';

/** What a `Responder` works on. */
export interface ResponderParts {
  readonly clusterName: string;
  readonly own: KeyPair;
  readonly random: (bytes: number) => Buffer;
  /** Why who has `key` is not heard from `source`; `undefined` where it is. */
  readonly objectionTo: (source: EndPoint, key: Buffer) => string | undefined;
  readonly newIndex: (peer: EndPoint) => number;
  readonly marks: Marks;
  readonly emit: (target: EndPoint, datagram: Buffer) => void;
}

/** What came of a hello: keys of which it is not known that the other side has them, or why there are none. */
export type Heard = Channel | { readonly objection: string } | 'droppedForged' | 'droppedBusy';

/** Answers the handshakes of one transport. */
export class Responder {
  readonly #parts: ResponderParts;
  readonly #gate: HelloGate;

  constructor(parts: ResponderParts, nowMs: number) {
    this.#parts = parts;
    this.#gate = new HelloGate(parts.random, parts.marks, nowMs);
  }

  /** Takes a hello. `isKnown`: its source has keys already, or is a member's. */
  onHello(source: EndPoint, datagram: Uint8Array, isKnown: boolean, nowMs: number): Heard {
    const { clusterName, own, random, objectionTo, newIndex, emit } = this.#parts;
    const remoteIndex = indexIn(datagram);
    const noiseAt = bodyAt + cookieBytes;
    const verdict = this.#gate.judge(source, datagram.subarray(bodyAt, noiseAt), isKnown, nowMs);
    if (verdict === 'askForCookie') {
      const cookie = datagramOf('cookie', remoteIndex, lengthOf.cookie);
      cookie.set(this.#gate.cookieFor(source), bodyAt);
      emit(source, cookie);
    }
    if (verdict !== 'take') return 'droppedBusy';
    const begun = respond(own, prologueOf(clusterName, remoteIndex), datagram.subarray(noiseAt));
    if (begun === undefined) return 'droppedForged';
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
    return new Channel({ peer: source, key, index, remoteIndex, keys, isMine: false, madeAtMs: nowMs });
  }

  /**
   * Lets `source` know that this side has no keys of the index that it named. No proof, but reason enough to begin
   * another handshake: whoever restarts is back at once.
   */
  sayLost(source: EndPoint, index: number, nowMs: number): void {
    if (this.#gate.maySayLost(source, nowMs)) this.#parts.emit(source, datagramOf('lost', index, lengthOf.lost));
  }
}
