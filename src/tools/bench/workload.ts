/**
 * The core workloads of YCSB (Cooper et al., SoCC 2010, table 2), for stores of values by key: a record is one value,
 * so that an update writes all of it and not one of ten fields.
 */
import type { Workload } from '../../define/tools/bench.js';
import { UsageError } from '../../platform/outcome.js';
import type { Operation } from './load-clients.js';
import { latest, scrambledZipfian } from './zipfian.js';

/** The share of each kind of operation. The remainder are reads. */
interface Mix {
  readonly update?: number;
  readonly insert?: number;
  /** Reads consecutive records. */
  readonly scan?: number;
  /** Reads a record, and then writes it. */
  readonly readModifyWrite?: number;
}

const mixes: Readonly<Record<Workload, Mix>> = {
  a: { update: 0.5 },
  b: { update: 0.05 },
  c: {},
  d: { insert: 0.05 },
  e: { insert: 0.05, scan: 0.95 },
  f: { readModifyWrite: 0.5 },
};

/** YCSB's record size (ten fields of 100 bytes), and the default number of records. */
export const recordBytes = 1000;
export const recordsDefault = 1000;

/** The maximum length of a scan. Lengths are uniformly distributed. */
const scannedMax = 100;

/** The workload of the flag `--workload`. */
export const workloadOf = (text: string): Workload => {
  const name = text.toLowerCase();
  if (!Object.hasOwn(mixes, name)) throw new UsageError(`--workload takes a, b, c, d, e or f, not "${text}".`);
  return name as Workload;
};

/** A store's operations, by record number. */
export interface StoreRequests<R, O> {
  read(record: number): Operation<R, O>;
  write(record: number): Operation<R, O>;
  /** Reads `count` records from `first` on, all of which are there. */
  scan(first: number, count: number): Operation<R, O>;
}

/** Generates a workload's operations on `records` preloaded records. `random` returns numbers in [0, 1). */
export const operationsOf = <R, O>(
  workload: Workload,
  records: number,
  { read, write, scan }: StoreRequests<R, O>,
  random: () => number = Math.random,
): (() => Operation<R, O>) => {
  const { update = 0, insert = 0, scan: scans = 0, readModifyWrite = 0 } = mixes[workload];
  /** All records below this number exist. */
  let there = records;
  let next = records;
  const answered = new Set<number>();
  /** Inserts with an unknown outcome, which must be retried. */
  const again: number[] = [];
  const choose = workload === 'd' ? latest(() => there, random) : scrambledZipfian(records, random);
  const inserted = (): Operation<R, O> => {
    const record = again.pop() ?? next++;
    const { asked, accept } = write(record);
    const isThere = (outcome: O): boolean => {
      const accepted = accept(outcome);
      if (accepted) answered.add(record);
      else again.push(record);
      // A record becomes readable only when it and all earlier ones are known to exist.
      while (answered.delete(there)) there++;
      return accepted;
    };
    return { asked, accept: isThere };
  };
  return () => {
    const drawn = random();
    if (drawn < insert) return inserted();
    const record = choose();
    if (drawn < insert + scans) return scan(record, Math.min(1 + Math.floor(random() * scannedMax), there - record));
    if (drawn < update) return write(record);
    return drawn < readModifyWrite ? { ...read(record), next: write(record) } : read(record);
  };
};
