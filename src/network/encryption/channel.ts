/** The session keys from a handshake, with a send counter and a replay window. */
import type { EndPoint } from '../../spec/endpoint.js';
import { BytePool } from '../codec/byte-pool.js';
import { datagramOf, indexAt, sealedOverheadBytes, uint32 } from './datagrams.js';
import { type DirectedKeys, open, seal, tagBytes } from './noise.js';
import { ReplayWindow } from './replay-window.js';

/** The current datagram's nonce: four zeros, then its counter (RFC 8439, section 2.3; Noise, section 12.3). */
const nonce = new Uint8Array(new ArrayBuffer(12));
const nonceWords = new DataView(nonce.buffer);

/** Holds decrypted frames. */
const pool = new BytePool();

const counterAt = 8;
const textAt = 16;

/** The result of a handshake. */
export interface ChannelParts {
  /** The other end of the channel. Frames from any other endpoint are rejected, except quiet-port advertisements. */
  readonly peer: EndPoint;
  /** The peer's public key, in base64. */
  readonly key: string;
  /** This side's public key. */
  readonly ownKey: Buffer;
  /** Identifies the channel in incoming datagrams. Outgoing ones carry `remoteIndex`, which the peer chose. */
  readonly index: number;
  readonly remoteIndex: number;
  readonly keys: DirectedKeys;
  /** Whether this side initiated the handshake, and so must renew the keys. */
  readonly isMine: boolean;
  readonly madeAtMs: number;
}

/** One pair of keys between two transports. */
export class Channel {
  readonly parts: ChannelParts;
  /** Whether the peer has proved that it has the keys. Until then, nothing is sent with them. */
  isProved: boolean;
  readonly #seen = new ReplayWindow();
  // The nonce counter. It cannot reach 2^53 in the six minutes for which keys are valid.
  #sent = 0;

  constructor(parts: ChannelParts) {
    this.parts = parts;
    this.isProved = parts.isMine;
  }

  /** Encrypts and authenticates `frame` as a datagram. */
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

  /** Decrypts a `sealed` datagram. Returns the frame, or the reason for dropping it. */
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

/** The channel index in a datagram. */
export const indexIn = (datagram: Uint8Array): number => uint32(datagram, indexAt);
