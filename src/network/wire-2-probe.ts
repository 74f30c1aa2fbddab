/**
 * Lets a client find out that a silent node speaks wire version 2. Such a node silently drops datagrams of other
 * versions. It does answer a version 2 chunk that asks for an ack, whatever its system is, and the answer names its
 * version.
 */
import { crc32 } from 'node:zlib';
import { addressOf, type EndPoint, portOf } from '../spec/endpoint.js';
import { clusterIdOf, magic } from './frame.js';
import type { After } from './transport-time.js';

const probeBytes = 36;
const chunkKind = 2;
const bodyAt = 12;

/** The first chunk of a message of 4 GiB. The node refuses it by its size, and so stores nothing. */
export const wire2Probe = (clusterName: string): Buffer => {
  const clusterId = clusterIdOf(clusterName);
  const probe = Buffer.alloc(probeBytes);
  probe.writeUInt16BE(magic, 0);
  probe[2] = 2;
  probe[3] = chunkKind;
  probe.writeUInt32BE(clusterId, 4);
  // The body: id (6 bytes), ack wanted (1), index (4), count (4), length (4), checksum (4), and one byte of data.
  probe[bodyAt + 6] = 1;
  probe.fill(0xff, bodyAt + 11, bodyAt + 19);
  probe.writeUInt32BE(crc32(probe.subarray(bodyAt), (clusterId ^ chunkKind) >>> 0), 8);
  return probe;
};

const probeBody = wire2Probe('').subarray(bodyAt);

/** Whether a datagram of another wire version is a current client's probe, and not a request of an old client. */
export const isWire2Probe = (datagram: Uint8Array): boolean =>
  datagram.length === probeBytes && datagram[2] === 2 && probeBody.equals(datagram.subarray(bodyAt));

/** Long enough for a healthy node to answer, and shorter than the default timeout of `ironkeel status`. */
export const probeAfterMs = 500;

type Emit = (datagram: Buffer, port: number, address: string) => void;

/** Sends one probe to each node that was asked, unless `stop` comes first. */
export class Wire2Prober {
  readonly #clusterName: string;
  readonly #after: After;
  readonly #emit: Emit;
  readonly #cancels = new Map<EndPoint, () => void>();

  constructor(clusterName: string, after: After, emit: Emit) {
    this.#clusterName = clusterName;
    this.#after = after;
    this.#emit = emit;
  }

  asked(target: EndPoint): void {
    if (this.#cancels.has(target)) return;
    const probe = (): void => this.#emit(wire2Probe(this.#clusterName), portOf(target), addressOf(target));
    this.#cancels.set(target, this.#after(probeAfterMs, probe));
  }

  stop(): void {
    for (const cancel of this.#cancels.values()) cancel();
  }
}
