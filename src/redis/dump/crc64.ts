/** The checksum of DUMP payloads: a reflected CRC-64 with the Jones polynomial. */

const polynomial = 0x95ac9329ac4bc9b5n;

const remainders = Array.from({ length: 256 }, (_, byte) => {
  let crc = BigInt(byte);
  for (let bit = 0; bit < 8; bit++) crc = (crc >> 1n) ^ (crc & 1n ? polynomial : 0n);
  return crc;
});

// The loop works on two halves, because a BigInt for each byte would stall the node on a large value.
const lows = Int32Array.from(remainders, (crc) => Number(crc & 0xffffffffn));
const highs = Int32Array.from(remainders, (crc) => Number(crc >> 32n));

/** The checksum, as an unsigned number. */
export const crc64 = (bytes: Uint8Array): bigint => {
  let low = 0;
  let high = 0;
  for (let i = 0; i < bytes.length; i++) {
    const index = (low ^ (bytes[i] as number)) & 0xff;
    low = ((low >>> 8) | (high << 24)) ^ (lows[index] as number);
    high = (high >>> 8) ^ (highs[index] as number);
  }
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
};
