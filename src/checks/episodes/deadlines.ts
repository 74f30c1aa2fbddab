/** Finds the deadlines of a node. A lease can end without any timer, so only the state has them. */

const limits = { values: 600, perCollection: 64, aheadMs: 24 * 3_600_000 };

const timeName = /Ms$|At$|[tT]ime|[uU]ntil|[eE]xpir|[dD]eadline|[lL]ease|ttl/;

interface Named<A> {
  readonly value: A;
  /** Whether its field, or a field around it, is named like a time. */
  readonly isTime: boolean;
}

/** New entries are usually at the end of an array. */
const partsOf = (value: object): Iterable<unknown> =>
  Array.isArray(value)
    ? value.slice(-limits.perCollection - 1).reverse()
    : Symbol.iterator in value
      ? (value as Iterable<unknown>)
      : Object.values(value);

/** Searches breadth first, so that a large table does not hide the fields beside it. */
const numbersIn = (root: unknown): { readonly numbers: readonly Named<number>[]; readonly isPartial: boolean } => {
  const queue: Named<unknown>[] = [{ value: root, isTime: false }];
  let isPartial = false;
  for (const { value, isTime } of queue) {
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) continue;
    const names = Symbol.iterator in value ? [] : Object.keys(value);
    let count = 0;
    for (const part of partsOf(value)) {
      const isFull = count === limits.perCollection || queue.length === limits.values;
      isPartial ||= isFull;
      if (isFull) break;
      const name = names[count++] ?? '';
      // A random seed would sometimes pass for a clock reading.
      if (name !== 'seed') queue.push({ value: part, isTime: timeName.test(name) || isTime });
    }
  }
  return { numbers: queue.filter((one): one is Named<number> => typeof one.value === 'number'), isPartial };
};

/** The durations among a cluster's constants. */
export const durationsIn = (constants: unknown): readonly number[] =>
  numbersIn(constants).numbers.flatMap(({ value, isTime }) => (isTime && value > 1 ? value : []));

/** Future clock readings in ascending order. A number that is no time only wastes an event. */
export interface Deadlines {
  /** The numbers in the state that are named like times. */
  readonly named: readonly number[];
  /** Also all other numbers, and each earlier reading in the state plus each duration. */
  readonly all: readonly number[];
  /** Whether the state was too large to search. */
  readonly isPartial: boolean;
}

/** `readings` are those of the node's earlier steps. A state that holds one may count a duration from it. */
export const deadlinesIn = (
  state: unknown,
  nowMs: number,
  readings: ReadonlySet<number>,
  durations: readonly number[],
): Deadlines => {
  const { numbers, isPartial } = numbersIn(state);
  const ahead = (times: readonly number[]): readonly number[] =>
    [...new Set(times)].filter((ms) => ms > nowMs && ms < nowMs + limits.aheadMs).sort((a, b) => a - b);
  return {
    named: ahead(numbers.filter(({ isTime }) => isTime).map(({ value }) => value)),
    all: ahead(numbers.flatMap(({ value }) => (readings.has(value) ? durations.map((ms) => value + ms) : value))),
    isPartial,
  };
};
