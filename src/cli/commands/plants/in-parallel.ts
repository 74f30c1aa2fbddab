/** A bounded pool of asynchronous jobs. */

/** Runs `width` jobs at a time, and reports each result as it comes. Returns the results in the order of the jobs. */
export const inParallel = async <A>(
  jobs: readonly (() => Promise<A>)[],
  width: number,
  onResult: (result: A) => void,
): Promise<readonly A[]> => {
  const results: A[] = [];
  const queue = jobs.entries();
  const worker = async (): Promise<void> => {
    for (const [i, job] of queue) {
      const result = await job();
      onResult(result);
      results[i] = result;
    }
  };
  await Promise.all(Array.from({ length: width }, worker));
  return results;
};
