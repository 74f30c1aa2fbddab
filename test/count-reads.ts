/** Measures the work of an algorithm in property reads, which unlike time do not depend on the machine. */

/** Instruments every object and array reachable from `root`. Returns a function that gives the reads so far. */
export const countReads = (root: object): (() => number) => {
  let reads = 0;
  const reached = new Set([root]);
  for (const owner of reached) {
    for (const [key, value] of Object.entries(owner)) {
      if (typeof value === 'object' && value !== null && !ArrayBuffer.isView(value)) reached.add(value);
      const get = (): unknown => {
        reads++;
        return value;
      };
      Object.defineProperty(owner, key, { get });
    }
  }
  return () => reads;
};
