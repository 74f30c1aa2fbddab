/**
 * Linux's `sockaddr_in` and `sockaddr_in6`. Both start with the family in the machine's byte order and the port in
 * big-endian order. An IPv4 address follows at offset 4, and an IPv6 address at offset 8.
 */
import { canonicalIpv6 } from '../../spec/endpoint.js';
import { uint16At, uint32At } from '../big-endian.js';

/** The size of `sockaddr_in6`. The kernel accepts this length for both families. */
export const socketAddressBytes = 28;

/** `AF_INET` and `AF_INET6`. */
export const ipv4 = 2;
export const ipv6 = 10;

/** The source of a datagram, or where a socket is bound. */
export interface Place {
  readonly address: string;
  readonly port: number;
}

const [dot, zero] = [0x2e, 0x30];
const [ipv6At, ipv6Bytes] = [8, 16];

/** Entries per cache. A flood of addresses empties a cache instead of growing it. */
const cachedMax = 4096;
const texts = new Map<number | string, string>();
const ipv6ByText = new Map<string, Buffer>();

const remember = <K, V>(cache: Map<K, V>, key: K, value: V): V => {
  if (cache.size >= cachedMax) cache.clear();
  cache.set(key, value);
  return value;
};

/** The 16 bytes of a valid IPv6 address. They are shared, so the caller must not change them. */
export const bytesOfIpv6 = (address: string): Buffer => {
  const known = ipv6ByText.get(address);
  if (known !== undefined) return known;
  const [head = '', tail = ''] = (canonicalIpv6(address) ?? '').split('::').map((half) =>
    half
      .split(':')
      .map((group) => group.padStart(4, '0'))
      .join(''),
  );
  return remember(ipv6ByText, address, Buffer.from(head + tail.padStart(2 * ipv6Bytes - head.length, '0'), 'hex'));
};

/** Writes an IP address and a port into `bytes`, at `from`. */
export const writePlace = (bytes: Uint8Array, address: string, port: number, from = 0): void => {
  bytes[from + 2] = port >> 8;
  bytes[from + 3] = port;
  if (address.includes(':')) {
    bytes[from] = ipv6;
    // Clear the flow label, whose bytes may still hold a previous IPv4 address.
    bytes.fill(0, from + 4, from + ipv6At);
    bytes.set(bytesOfIpv6(address), from + ipv6At);
    return;
  }
  bytes[from] = ipv4;
  let at = from + 4;
  let octet = 0;
  for (let i = 0; i < address.length; i++) {
    const code = address.charCodeAt(i);
    if (code === dot) bytes[at++] = octet;
    octet = code === dot ? 0 : 10 * octet + code - zero;
  }
  bytes[at] = octet;
};

const ipv4TextAt = (bytes: Buffer, at: number): string => {
  const packed = uint32At(bytes, at) | 0;
  return texts.get(packed) ?? remember(texts, packed, bytes.subarray(at, at + 4).join('.'));
};

const ipv6TextAt = (bytes: Buffer, at: number): string => {
  const hex = bytes.toString('hex', at, at + ipv6Bytes);
  return texts.get(hex) ?? remember(texts, hex, canonicalIpv6(hex.replace(/.{4}(?!$)/g, '$&:')) as string);
};

/** Reads the socket address at `at`. */
export const placeAt = (bytes: Buffer, at: number): Place => ({
  address: bytes[at] === ipv6 ? ipv6TextAt(bytes, at + ipv6At) : ipv4TextAt(bytes, at + 4),
  port: uint16At(bytes, at + 2),
});
