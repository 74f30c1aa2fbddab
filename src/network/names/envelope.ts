/**
 * The envelope around a datagram that is sent from a host name, or by a member to a host name
 * (docs/adr/0033-host-names.md).
 *
 *     0  magic 'IK'    2  version    3  kind 'N'    4  tag of the sender's name    12  tag of the target's name
 *     20  the datagram
 *
 * A tag is the first 8 bytes of the name's SHA-256, or zeros for an IP address. IP addresses get reused: without tags,
 * a node would take one peer's votes for another's until it resolved their names again.
 */
import { hash } from 'node:crypto';
import { magic, wireVersion } from '../frame.js';

const kind = 0x4e;
const [sourceAt, targetAt] = [4, 12];

/** The overhead of an envelope. */
export const envelopeBytes = 20;

/** The tag of a host name. */
export type Tag = bigint;

/** The tag of an IP address. */
export const noTag: Tag = 0n;

export const tagOf = (host: string): Tag => hash('sha256', host, 'buffer').readBigUInt64BE();

/** The envelope of all datagrams from `source` to `target`. */
export const envelopeOf = (source: Tag, target: Tag): Buffer => {
  const envelope = Buffer.alloc(envelopeBytes);
  envelope.writeUInt16BE(magic, 0);
  envelope[2] = wireVersion;
  envelope[3] = kind;
  envelope.writeBigUInt64BE(source, sourceAt);
  envelope.writeBigUInt64BE(target, targetAt);
  return envelope;
};

/** Whether an untrusted datagram starts with an envelope. */
export const hasEnvelope = (datagram: Uint8Array): boolean =>
  datagram[3] === kind &&
  datagram.length > envelopeBytes &&
  datagram[0] === magic >> 8 &&
  datagram[1] === (magic & 255) &&
  datagram[2] === wireVersion;

/** The parts of a datagram for which `hasEnvelope` holds. `content` is a view. */
export const openEnvelope = (
  datagram: Uint8Array,
): { readonly source: Tag; readonly target: Tag; readonly content: Uint8Array } => {
  const view = new DataView(datagram.buffer, datagram.byteOffset, envelopeBytes);
  return {
    source: view.getBigUint64(sourceAt),
    target: view.getBigUint64(targetAt),
    content: datagram.subarray(envelopeBytes),
  };
};
