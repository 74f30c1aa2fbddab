/** Linux's `sockaddr_in`: the family in the machine's order, port and address big-endian, and eight zeros. */

/** Bytes of one. */
export const socketAddressBytes = 16;

/** `AF_INET`. */
export const ipv4 = 2;

/** Where a datagram came from, or a socket is bound. */
export interface Place {
  readonly address: string;
  readonly port: number;
}

const [dot, zero] = [0x2e, 0x30];

/** Writes `address`, four decimal numbers with dots between them, and `port` into `bytes`, at `from`. */
export const writePlace = (bytes: Uint8Array, address: string, port: number, from = 0): void => {
  bytes[from] = ipv4;
  bytes[from + 2] = port >> 8;
  bytes[from + 3] = port;
  let at = from + 4;
  let octet = 0;
  for (let i = 0; i < address.length; i++) {
    const code = address.charCodeAt(i);
    if (code === dot) bytes[at++] = octet;
    octet = code === dot ? 0 : 10 * octet + code - zero;
  }
  bytes[at] = octet;
};

/** Addresses whose text is remembered: a text that was seen before is looked up without reading it. */
const textsMax = 4096;
const texts = new Map<number, string>();

/** The place that stands at `at`. */
export const placeAt = (bytes: Buffer, at: number): Place => {
  const packed = bytes.readInt32BE(at + 4);
  let address = texts.get(packed);
  if (address === undefined) {
    if (texts.size >= textsMax) texts.clear();
    address = bytes.subarray(at + 4, at + 8).join('.');
    texts.set(packed, address);
  }
  return { address, port: bytes.readUInt16BE(at + 2) };
};
