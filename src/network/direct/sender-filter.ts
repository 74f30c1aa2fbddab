/**
 * Makes the kernel drop datagrams from selected senders. It uses a classic BPF program, which needs no privileges
 * (Linux, Documentation/networking/filter.rst).
 */
import { randomBytes } from 'node:crypto';
import { isHostName } from '../../spec/endpoint.js';
import { bytesOfIpv6, type Place } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** A secret hash key of three odd 32-bit words. */
export type MarkKey = readonly [number, number, number];

/**
 * A filter that admits only datagrams that carry their sender's mark, with the exceptions below. A mark is a one-byte
 * keyed hash of the sender's address and port (`markOf`). Offsets and lengths are in bytes.
 */
export interface Sieve {
  readonly key: MarkKey;
  readonly markAt: number;
  /**
   * Identifies handshake requests by length and first word (big-endian). Their senders may not know their marks yet, so
   * a random `share` (0 to 1) of the unmarked ones passes.
   */
  readonly greeting: { readonly head: number; readonly bytes: number; readonly markAt: number; readonly share: number };
  /** These senders need no mark. Nor does a datagram of exactly `anyPortBytes` from any port at their addresses. */
  readonly spared: readonly Place[];
  readonly anyPortBytes: number;
}

/** `SOL_SOCKET` with `SO_ATTACH_FILTER`, and with `SO_DETACH_FILTER`. */
const attach = [1, 26] as const;
const detach = [1, 27] as const;

/** BPF opcodes. They work on the accumulator, and `hold` copies it to the index register. */
const codes = {
  ...{ loadWord: 0x20, loadHalf: 0x28, loadByte: 0x30, loadStored: 0x60, loadLength: 0x80, store: 0x02, hold: 0x07 },
  ...{ times: 0x24, shiftRight: 0x74, plusHeld: 0x0c, xorHeld: 0xac },
  ...{ ifEqual: 0x15, ifHeld: 0x1d, ifAtLeast: 0x35, keep: 0x06 },
} as const;

/** Offsets are relative to the UDP header. `SKF_NET_OFF` addresses the IP header, and `SKF_AD_OFF` a random word. */
const offsets = { port: 0, payload: 8, address: -0x10_0000 + 12, random: -0x1000 + 56 } as const;
/** The four words of the source address in an IPv6 header. */
const ipv6Words = [0, 1, 2, 3].map((word) => -0x10_0000 + 8 + 4 * word);
const stored = { port: 0, address: 1 } as const;

/** `sock_filter`, as two words. A comparison that fails skips `skipped` instructions. */
const op = (code: keyof typeof codes, operand = 0, skipped = 0): number[] => [codes[code] | (skipped << 24), operand];

/** The result of a program is how many bytes of a datagram are kept: none, or all. A load past the end drops it too. */
const [drop, keep] = [op('keep', 0), op('keep', -1)];

let foldKey: readonly [number, number] | undefined;

/**
 * The key with which an IPv6 address is hashed to one word. It must be secret, or an attacker could flood from an
 * address with the same hash as a member's, and the filter would then drop that member's datagrams too.
 */
const foldKeyOf = (): readonly [number, number] => {
  foldKey ??= [randomBytes(4).readInt32BE() | 1, randomBytes(4).readInt32BE() | 1];
  return foldKey;
};

/**
 * An address as the 32-bit word that a filter compares. A host name gives 0, and so no valid mark. A member with a host
 * name passes the filter because its IP address is in `spared`.
 */
const numberOf = (address: string): number => {
  if (isHostName(address)) return 0;
  if (!address.includes(':')) return address.split('.').reduce((sum, octet) => 256 * sum + Number(octet), 0);
  const [[a, b], bytes] = [foldKeyOf(), bytesOfIpv6(address)];
  return ipv6Words.reduce((sum, _, word) => {
    const mixed = Math.imul(sum ^ bytes.readInt32BE(4 * word), a);
    return Math.imul(mixed ^ (mixed >>> 16), b);
  }, 0);
};

/** The instructions that compute `numberOf(address)` for the datagram's sender. */
const loadAddress = (family: 4 | 6): number[][] => {
  if (family === 4) return [op('loadWord', offsets.address)];
  const [a, b] = foldKeyOf();
  const mix = [op('times', a), op('hold'), op('shiftRight', 16), op('xorHeld'), op('times', b), op('hold')];
  return ipv6Words.flatMap((at, word) => [op('loadWord', at), ...(word === 0 ? [] : [op('xorHeld')]), ...mix]);
};

/** A sender's mark: a one-byte keyed hash that BPF can compute. An attacker with many samples could break it. */
export const markOf = ([a, b, c]: MarkKey, { address, port }: Place): number => {
  const sum = Math.imul(numberOf(address), a) + Math.imul(port, b);
  return Math.imul(sum ^ (sum >>> 16), c) >>> 24;
};

/** Computes the sender's `markOf` into the index register. */
const holdMark = ([a, b, c]: MarkKey): number[][] => [
  ...[op('loadStored', stored.address), op('times', a), op('hold')],
  ...[op('loadStored', stored.port), op('times', b), op('plusHeld'), op('hold')],
  ...[op('shiftRight', 16), op('xorHeld'), op('times', c), op('shiftRight', 24), op('hold')],
];

const sieving = ({ key, markAt, greeting, spared, anyPortBytes }: Sieve): number[][] => {
  const keepIfMarked = (at: number) => [op('loadByte', offsets.payload + at), op('ifHeld', 0, 1), keep];
  const drawing = [op('loadWord', offsets.random), op('ifAtLeast', greeting.share * 2 ** 32, 1), drop, keep];
  const greeted = greeting.share >= 1 ? [keep] : [...keepIfMarked(greeting.markAt), ...drawing];
  return [
    ...spared.flatMap(({ address, port }) => [
      ...[op('loadStored', stored.address), op('ifEqual', numberOf(address), 6)],
      ...[op('loadStored', stored.port), op('ifEqual', port, 1), keep],
      ...[op('loadLength'), op('ifEqual', offsets.payload + anyPortBytes, 1), keep],
    ]),
    ...holdMark(key),
    ...[op('loadLength'), op('ifEqual', offsets.payload + greeting.bytes, 2 + greeted.length)],
    ...[op('loadWord', offsets.payload), op('ifEqual', greeting.head, greeted.length), ...greeted],
    ...keepIfMarked(markAt),
    drop,
  ];
};

const programOf = (senders: readonly Place[], sieve: Sieve | undefined, family: 4 | 6): number[][] => [
  ...loadAddress(family),
  op('store', stored.address),
  op('loadHalf', offsets.port),
  op('store', stored.port),
  ...senders.flatMap(({ address, port }) => [
    op('ifEqual', port, 4),
    op('loadStored', stored.address),
    op('ifEqual', numberOf(address), 1),
    drop,
    op('loadStored', stored.port),
  ]),
  ...(sieve === undefined ? [keep] : sieving(sieve)),
];

/** The size of `sock_fprog`: an instruction count and a pointer. Here, the instructions follow it directly. */
const headBytes = 16;

/** Replaces the socket's filter. If the kernel rejects the program, the socket is left unfiltered. */
export const filterOut = (
  calls: SystemCalls,
  fd: number,
  senders: readonly Place[],
  sieve?: Sieve,
  family: 4 | 6 = 4,
): void => {
  calls.setsockopt(fd, ...detach, Int32Array.of(0), Int32Array.BYTES_PER_ELEMENT);
  if (senders.length === 0 && sieve === undefined) return;
  const isOfFamily = ({ address }: Place): boolean => address.includes(':') === (family === 6);
  const program = programOf(
    senders.filter(isOfFamily),
    sieve && { ...sieve, spared: sieve.spared.filter(isOfFamily) },
    family,
  );
  const memory = new ArrayBuffer(headBytes + 8 * program.length);
  const programAt = calls.addressOf(new Uint8Array(memory)) + BigInt(headBytes);
  new BigUint64Array(memory).set([BigInt(program.length), programAt]);
  new Int32Array(memory, headBytes).set(program.flat());
  calls.setsockopt(fd, ...attach, new Int32Array(memory), headBytes);
};
