/** A regular expression for a range of integers. JSON Schema has no other way to bound a string of digits. */

const anyDigits = (count: number): string => ['', '[0-9]'][count] ?? `[0-9]{${count}}`;

const digitRange = (low: number, high: number): string => (low === high ? String(low) : `[${low}-${high}]`);

/** The alternatives for the strings from `low` to `high`, which have the same length. */
const ofOneLength = (low: string, high: string): readonly string[] => {
  if (low === high) return [low];
  const first = Number(low[0]);
  const last = Number(high[0]);
  const rest = low.length - 1;
  const after = (digit: number, from: string, to: string): readonly string[] =>
    ofOneLength(from, to).map((tail) => digit + tail);
  if (first === last) return after(first, low.slice(1), high.slice(1));
  const isLowRound = /^.0*$/.test(low);
  const isHighRound = /^.9*$/.test(high);
  const from = isLowRound ? first : first + 1;
  const to = isHighRound ? last : last - 1;
  return [
    ...(isLowRound ? [] : after(first, low.slice(1), '9'.repeat(rest))),
    ...(from <= to ? [digitRange(from, to) + anyDigits(rest)] : []),
    ...(isHighRound ? [] : after(last, '0'.repeat(rest), high.slice(1))),
  ];
};

const ofNaturals = (min: bigint, max: bigint): readonly string[] => {
  if (min > max) return [];
  const low = String(min);
  const high = String(max);
  if (low.length === high.length) return ofOneLength(low, high);
  return [
    ...ofOneLength(low, '9'.repeat(low.length)),
    ...(high.length - low.length > 1 ? [`[1-9][0-9]{${low.length},${high.length - 2}}`] : []),
    ...ofOneLength('1'.padEnd(high.length, '0'), high),
  ];
};

/** Matches `String(n)` for each `n` from `min` to `max`, and nothing else. */
export const decimalRangePattern = (min: bigint, max: bigint): string => {
  const negative = ofNaturals(max < 0n ? -max : 1n, -min).map((digits) => `-${digits}`);
  return `^(?:${[...negative, ...ofNaturals(min < 0n ? 0n : min, max)].join('|')})$`;
};
