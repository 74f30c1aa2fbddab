/** Decompresses LZF, which Redis applies to strings of more than 20 bytes. */

/** The longest back reference takes three bytes and yields 264. */
const ratioMax = 88;

/** Returns `undefined` unless the input is well formed and yields exactly `length` bytes. */
export const decompress = (input: Uint8Array, length: number): Uint8Array | undefined => {
  if (length > ratioMax * input.length) return undefined;
  const output = new Uint8Array(length);
  let written = 0;
  for (let at = 0; at < input.length;) {
    const control = input[at++] as number;
    if (control < 32) {
      const end = at + control + 1;
      if (end > input.length || written + control >= length) return undefined;
      while (at < end) output[written++] = input[at++] as number;
    } else {
      const end = written + 2 + (control >> 5) + (control >> 5 === 7 ? (input[at++] ?? 0) : 0);
      let from = written - 1 - ((control & 31) << 8) - (input[at++] ?? 0);
      if (at > input.length || from < 0 || end > length) return undefined;
      // A reference may overlap its own output, so it is copied byte by byte.
      while (written < end) output[written++] = output[from++] as number;
    }
  }
  return written === length ? output : undefined;
};
