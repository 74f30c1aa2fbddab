/**
 * The order in which TLC compares the variables of two states. With VIEW and SYMMETRY it decides which permutation of a
 * state is viewed, and so the number of states. It is not the order of declaration: TLC's parser reads the variables
 * from a `java.util.Hashtable` of all the module's names, which this file imitates.
 */
import type { LinkedModules } from '../modules/link.js';
import type { Names } from '../modules/scope.js';
import { variableDeclaredBy } from '../modules/terms.js';

/** The table starts with TLC's built-in operators, for which it has grown to this many buckets. */
const builtInCount = 72;
const firstBucketCount = 191;
const loadFactor = 0.75;

/** Java's `String.hashCode`, without the sign bit. */
const hashOf = (name: string): number => {
  let hash = 0;
  for (let i = 0; i < name.length; i++) hash = (Math.imul(hash, 31) + name.charCodeAt(i)) | 0;
  return hash & 0x7fff_ffff;
};

/** An instance `I` has an entry of its own, and one for each `I!Op`. */
const entryCountOf = (names: Names): number =>
  names
    .values()
    .reduce((count, meaning) => count + 1 + (meaning.kind === 'instance' ? entryCountOf(meaning.names) : 0), 0);

/** The slots of the spec's variables, in TLC's order. */
export const slotsInTlcOrder = ({ scope, variables }: LinkedModules): number[] => {
  let bucketCount = firstBucketCount;
  let entryCount = builtInCount;
  // Within a bucket, TLC's order is that of insertion.
  let inserted: string[] = [];
  const inOrder = (): string[] => inserted.toSorted((a, b) => (hashOf(a) % bucketCount) - (hashOf(b) % bucketCount));
  for (const [name, meaning] of scope.names) {
    entryCount += entryCountOf(new Map([[name, meaning]]));
    while (entryCount > Math.floor(bucketCount * loadFactor)) {
      // A growing table inserts its entries again, from the last to the first.
      inserted = inOrder().reverse();
      bucketCount = 2 * bucketCount + 1;
    }
    if (meaning.kind === 'operator' && variableDeclaredBy(meaning.operator) !== undefined) inserted.push(name);
  }
  const names = inOrder();
  // The variables that no expression can name come last.
  const placeOf = (name: string): number => (names.includes(name) ? names.indexOf(name) : names.length);
  return variables.toSorted((a, b) => placeOf(a.name) - placeOf(b.name)).map(({ slot }) => slot);
};
