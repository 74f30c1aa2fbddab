/** Durations and sizes with units, as in `viewTimeoutMs: 2s` or `valueBytesMax: 64KiB`. */

const millisecondsPer = new Map(
  Object.entries({ ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000 }),
);

/** `KB` and `MB` are left out: people mean powers of 1000 by them as often as powers of 1024. */
const bytesPer = new Map(Object.entries({ B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 }));

/** A setting's name ends with its unit, and perhaps a bound. */
const unitsOf = (name: string): ReadonlyMap<string, number> | undefined => {
  if (/Ms(?:Max|Min)?$/.test(name)) return millisecondsPer;
  return /Bytes(?:Max|Min)?$/.test(name) ? bytesPer : undefined;
};

/** The whole number that `text` means for the setting `name`; `undefined` if it means none. Nothing is rounded. */
export const quantityIn = (name: string, text: string): number | undefined => {
  const [, whole, fraction = '', unit] = /^(\d+(?:_\d{3})*)(?:\.(\d+))? ?([A-Za-z]+)?$/.exec(text) ?? [];
  const factor = unit === undefined ? 1 : unitsOf(name)?.get(unit);
  // There are no fractions of the base unit, and "1.000" means a thousand in many countries.
  if (whole === undefined || factor === undefined || (fraction !== '' && factor === 1)) return undefined;
  const scaled = BigInt(whole.replaceAll('_', '') + fraction) * BigInt(factor);
  const divisor = 10n ** BigInt(fraction.length);
  return scaled % divisor === 0n ? Number(scaled / divisor) : undefined;
};
