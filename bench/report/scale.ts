/** The flag that shortens or lengthens a benchmark. */

/** The value of `--scale`. Throws if it is invalid. */
export const scaleOf = (text: string): number => {
  const scale = Number(text);
  if (!(scale > 0 && scale <= 10)) throw new Error(`--scale takes a number above 0 and up to 10, not "${text}"`);
  return scale;
};
