/** Writes the records that a benchmark will read, before anything is measured. */
import { E } from '../../spec/prelude.js';

/** Writes that are under way at a time. */
const together = 10_000;

/** Tries in a row in which no record is written, after which the store is taken to be gone. */
const fruitlessMax = 3;

/** Writes the record of that number; it may be called again for the same. */
export type WriteRecord = (record: number) => Promise<E.Either<{ readonly message: string }, unknown>>;

/**
 * Writes the records from 0 to below `records`. What fails is written again: a large store stands still for seconds
 * now and then. Throws where nothing more is written.
 */
export const preloadRecords = async (records: number, write: WriteRecord): Promise<void> => {
  for (let from = 0; from < records; from += together) {
    let left = Array.from({ length: Math.min(together, records - from) }, (_, i) => from + i);
    for (let fruitless = 0; left.length > 0; ) {
      const answers = await Promise.all(left.map((record) => write(record)));
      const failures = answers.map((answer) => (E.isLeft(answer) ? answer.left.message : undefined));
      fruitless = failures.includes(undefined) ? 0 : fruitless + 1;
      if (fruitless === fruitlessMax) throw new Error(`key ${left[0]} could not be written: ${failures[0]}`);
      left = left.filter((_, i) => failures[i] !== undefined);
    }
  }
};
