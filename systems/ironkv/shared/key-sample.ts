/**
 * How a key sample travels in a `status` (README.md, "Key samples"). The request's nonce carries a random number, and
 * each range's only cut is the key that this number selects.
 */

/** The nonces that request a sample. They are apart from those of an ordinary status and of a size report. */
export const sampleNonces = { first: 0x6_5a3e_0000_0000, count: 2 ** 32 } as const;

/** Whether a `statusRequest` with this nonce requests a sample. */
export const asksForSample = (nonce: number): boolean =>
  nonce >= sampleNonces.first && nonce < sampleNonces.first + sampleNonces.count;

/** The number of keys below the sampled one, in a range that has `keys` of them. */
export const sampledRank = (nonce: number, keys: number): number =>
  Math.floor(((nonce - sampleNonces.first) / sampleNonces.count) * keys);
