/**
 * Has the kernel drop the datagrams of some senders, by a program of classic BPF, which needs no privilege (Linux,
 * Documentation/networking/filter.rst).
 */
import type { Place } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** `SOL_SOCKET` with `SO_ATTACH_FILTER`, and with `SO_DETACH_FILTER`. */
const attach = [1, 26] as const;
const detach = [1, 27] as const;

/** The codes of instructions. */
const codes = { loadWord: 0x20, loadHalf: 0x28, loadStored: 0x60, store: 0x02, ifEqual: 0x15, keep: 0x06 } as const;

/** Offsets count from the UDP header; from `SKF_NET_OFF` on lies that of IP. */
const offsets = { port: 0, address: -0x10_0000 + 12 } as const;
const stored = { port: 0, address: 1 } as const;

/** `sock_filter`, as two words. A comparison that fails skips `skipped` instructions. */
const op = (code: keyof typeof codes, operand: number, skipped = 0): number[] => [
  codes[code] | (skipped << 24),
  operand,
];

const numberOf = (address: string): number => address.split('.').reduce((sum, octet) => 256 * sum + Number(octet), 0);

/** Its result is how many bytes of a datagram are kept: none, or all. */
const programOf = (senders: readonly Place[]): number[][] => [
  op('loadWord', offsets.address),
  op('store', stored.address),
  op('loadHalf', offsets.port),
  op('store', stored.port),
  ...senders.flatMap(({ address, port }) => [
    op('ifEqual', port, 4),
    op('loadStored', stored.address),
    op('ifEqual', numberOf(address), 1),
    op('keep', 0),
    op('loadStored', stored.port),
  ]),
  op('keep', -1),
];

/** `sock_fprog`: how many instructions there are, and where. Here they follow it. */
const headBytes = 16;

/** In place of those before. Where the kernel refuses the program, everybody is heard. */
export const filterOut = (calls: SystemCalls, fd: number, senders: readonly Place[]): void => {
  calls.setsockopt(fd, ...detach, Int32Array.of(0), Int32Array.BYTES_PER_ELEMENT);
  if (senders.length === 0) return;
  const program = programOf(senders);
  const memory = new ArrayBuffer(headBytes + 8 * program.length);
  const programAt = calls.addressOf(new Uint8Array(memory)) + BigInt(headBytes);
  new BigUint64Array(memory).set([BigInt(program.length), programAt]);
  new Int32Array(memory, headBytes).set(program.flat());
  calls.setsockopt(fd, ...attach, new Int32Array(memory), headBytes);
};
