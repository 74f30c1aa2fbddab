/** Writes the records that a benchmark will read, before anything is measured. */
import { E } from '../../spec/prelude.js';

/** The number of concurrent writes. */
const together = 10_000;

/** The preload gives up after this many consecutive rounds without a successful write. */
const fruitlessMax = 3;

/** Writes one record. It may be retried. */
export type WriteRecord = (record: number) => Promise<E.Either<{ readonly message: string }, unknown>>;

/**
 * Writes the records 0 to `records` - 1. Retries failures, because a large store can stall for seconds. Throws if it
 * stops making progress.
 */
export const preloadRecords = async (records: number, write: WriteRecord): Promise<void> => {
  for (let from = 0; from < records; from += together) {
    let left = Array.from({ length: Math.min(together, records - from) }, (_, i) => from + i);
    for (let fruitless = 0; left.length > 0;) {
      const answers = await Promise.all(left.map((record) => write(record)));
      const failures = answers.map((answer) => (E.isLeft(answer) ? answer.left.message : undefined));
      fruitless = failures.includes(undefined) ? 0 : fruitless + 1;
      if (fruitless === fruitlessMax) throw new Error(`key ${left[0]} could not be written: ${failures[0]}`);
      left = left.filter((_, i) => failures[i] !== undefined);
    }
  }
};
