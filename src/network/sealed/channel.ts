/**
 * The keys that one handshake gave, as they are used: a counter on the way out, a window against replay on the way in.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { BytePool } from '../codec/byte-pool.js';
import { datagramOf, indexAt, sealedOverheadBytes, uint32 } from './datagrams.js';
import { type DirectedKeys, open, seal, tagBytes } from './noise.js';
import { ReplayWindow } from './replay-window.js';

/** Of the datagram at hand: four zeros, and its counter as it travels (RFC 8439, section 2.3; Noise, section 12.3). */
const nonce = new Uint8Array(new ArrayBuffer(12));
const nonceWords = new DataView(nonce.buffer);

/** Of frames that were opened. */
const pool = new BytePool();

const counterAt = 8;
const textAt = 16;

/** What a `Channel` is made of. */
export interface ChannelParts {
  /** Who has the other half. Nothing is opened that comes from elsewhere. */
  readonly peer: EndPoint;
  /** Its public key, in base64. */
  readonly key: string;
  /** Names the keys in what comes, and in what leaves: the other side's number for them. */
  readonly index: number;
  readonly remoteIndex: number;
  readonly keys: DirectedKeys;
  /** Whether this side began the handshake: then it begins the next one. */
  readonly isMine: boolean;
  readonly madeAtMs: number;
}

/** One pair of keys between two transports. */
export class Channel {
  readonly parts: ChannelParts;
  /** Whether the other side has shown that it has the keys: before, nothing is sent under them. */
  isProved: boolean;
  readonly #seen = new ReplayWindow();
  // In six minutes, which is as long as keys are used, nobody sends 2^53 datagrams.
  #sent = 0;

  constructor(parts: ChannelParts) {
    this.parts = parts;
    this.isProved = parts.isMine;
  }

  /** `frame` as it is to leave. */
  seal(frame: Uint8Array): Buffer {
    const { remoteIndex, keys } = this.parts;
    const datagram = datagramOf('sealed', remoteIndex, frame.length + sealedOverheadBytes);
    const counter = this.#sent++;
    nonceWords.setUint32(4, counter % 2 ** 32, true);
    nonceWords.setUint32(8, Math.floor(counter / 2 ** 32), true);
    for (let i = 0; i < 8; i++) datagram[counterAt + i] = nonce[4 + i] as number;
    seal(datagram.subarray(textAt), frame, nonce, keys.out);
    return datagram;
  }

  /** The frame in a datagram of kind `sealed`, or why there is none: it came before, or was sealed otherwise. */
  open(datagram: Uint8Array): Uint8Array | 'droppedReplayed' | 'droppedForged' {
    for (let i = 0; i < 8; i++) nonce[4 + i] = datagram[counterAt + i] as number;
    const counter = nonceWords.getUint32(4, true) + nonceWords.getUint32(8, true) * 2 ** 32;
    if (!this.#seen.isNew(counter)) return 'droppedReplayed';
    const frame = pool.take(datagram.length - textAt - tagBytes);
    if (!open(frame, datagram.subarray(textAt), nonce, this.parts.keys.in)) return 'droppedForged';
    this.#seen.see(counter);
    return frame;
  }
}

/** The index that a datagram names. */
export const indexIn = (datagram: Uint8Array): number => uint32(datagram, indexAt);
