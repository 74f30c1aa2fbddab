/**
 * YCSB's skewed key distributions (Cooper et al., "Benchmarking cloud serving systems with YCSB", SoCC 2010, section
 * 4.1). The constants are from https://github.com/brianfrankcooper/YCSB, core/src/main/java/site/ycsb/generator.
 */

/** The exponent of YCSB's distributions. */
const theta = 0.99;

const alpha = 1 / (1 - theta);

/** The sum of 1/i^theta for i from `from` + 1 to `to`. */
const zetaBetween = (from: number, to: number): number => {
  let sum = 0;
  for (let i = from + 1; i <= to; i++) sum += 1 / i ** theta;
  return sum;
};

const zeta2 = zetaBetween(0, 2);

/**
 * Ranks from 0 on, of which 0 is drawn most often: Gray et al., "Quickly generating billion-record synthetic
 * databases", SIGMOD 1994.
 */
export class Zipfian {
  #count: number;
  #zeta: number;

  /** `zeta` is the sum of 1/i^theta for i from 1 to `count`. Pass it if it is precomputed. */
  constructor(count: number, zeta = zetaBetween(0, count)) {
    this.#count = count;
    this.#zeta = zeta;
  }

  /** Raises the number of ranks to `count`. */
  grow(count: number): void {
    this.#zeta += zetaBetween(this.#count, count);
    this.#count = count;
  }

  /** Maps a uniform random number in [0, 1) to a rank. */
  rank(u: number): number {
    const place = u * this.#zeta;
    if (place < 1 || this.#count === 1) return 0;
    if (place < 1 + 0.5 ** theta || this.#count === 2) return 1;
    const eta = (1 - (2 / this.#count) ** (1 - theta)) / (1 - zeta2 / this.#zeta);
    return Math.min(Math.floor(this.#count * (eta * u - eta + 1) ** alpha), this.#count - 1);
  }
}

const octets = 8;
const hashStart = 0xcbf29ce484222325n;
const hashFactor = 0x100000001b3n;

/** The absolute FNV-1a hash of `n` as eight little-endian bytes. YCSB uses it to scatter the popular records. */
export const scattered = (n: number): bigint => {
  let hash = hashStart;
  for (let i = 0, rest = BigInt(n); i < octets; i++, rest >>= 8n)
    hash = BigInt.asUintN(64, (hash ^ (rest & 0xffn)) * hashFactor);
  const signed = BigInt.asIntN(64, hash);
  return signed < 0n ? -signed : signed;
};

/** YCSB's number of ranks for `scrambledZipfian`, and their precomputed zeta. */
const scrambledRanks = 1e10;
const scrambledZeta = 26.46902820178302;

/** Chooses among `count` records, with the popular ones scattered over the range. */
export const scrambledZipfian = (count: number, random: () => number): (() => number) => {
  const ranks = new Zipfian(scrambledRanks, scrambledZeta);
  return () => Number(scattered(ranks.rank(random())) % BigInt(count));
};

/** Chooses among `count()` records, favoring the newest. The count must never decrease. */
export const latest = (count: () => number, random: () => number): (() => number) => {
  const ranks = new Zipfian(count());
  return () => {
    const now = count();
    ranks.grow(now);
    return now - 1 - ranks.rank(random());
  };
};
