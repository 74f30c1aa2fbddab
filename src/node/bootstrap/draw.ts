/** Generates incarnation IDs, cluster IDs and question numbers, which are assumed never to repeat. */

/** A cryptographically secure random number from 1 to 2^53 - 1. */
export const drawNumber = (): number => {
  const [high = 0, low = 0] = crypto.getRandomValues(new Uint32Array(2));
  const drawn = (high & 0x1f_ffff) * 2 ** 32 + low;
  return drawn === 0 ? drawNumber() : drawn;
};
