/** The permutation group of a SYMMETRY set. */
import { objectWords, reserve } from '../heap.js';
import { asFunction, elementsOf, mismatch } from '../values/expect.js';
import { entriesOf } from '../values/functions.js';
import { Atom, type Value } from '../values/value.js';
import type { Permutation } from './permuted-hashes.js';

const permutationOf = (value: Value): Permutation => {
  const permutation = new Map(entriesOf(asFunction(value)));
  const images = [...permutation.values()];
  const isModelValue = (image: Value): boolean => image instanceof Atom && image.isModelValue && permutation.has(image);
  return images.every(isModelValue) && new Set(images).size === images.length
    ? permutation
    : mismatch(value, 'a permutation of model values');
};

/** The group that `generators` generate, starting with the identity. */
const groupOf = (generators: readonly Permutation[]): Permutation[] => {
  const points = [...new Set(generators.flatMap((generator) => [...generator.keys()]))];
  const keyOf = (images: readonly Value[]): string => images.map((image) => (image as Atom).text).join();
  const group = new Map([[keyOf(points), points]]);
  const used: Permutation[] = [];
  for (const generator of generators) {
    // `Permutations(S)` lists a whole group, of which a few elements generate the rest.
    if (group.has(keyOf(points.map((point) => generator.get(point) ?? point)))) continue;
    used.push(generator);
    for (const images of group.values()) {
      for (const step of used) {
        reserve(objectWords);
        const product = images.map((image) => step.get(image) ?? image);
        if (!group.has(keyOf(product))) group.set(keyOf(product), product);
      }
    }
  }
  return [...group.values()].map((images) => {
    reserve(objectWords * points.length);
    return new Map(points.map((point, i) => [point, images[i] as Value]));
  });
};

/** The group that a SYMMETRY set generates. Throws a `ValueError` unless it is a set of permutations. */
export const symmetryGroup = (symmetry: Value): Permutation[] => groupOf(elementsOf(symmetry).map(permutationOf));
