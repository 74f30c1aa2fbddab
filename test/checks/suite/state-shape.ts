/** The shape of a protocol's state, as its type has it: what the runs of a test must have reached of it. */

import { expect } from 'vitest';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { safeFaults } from '../../../src/checks/simulator/faults/faults-of-network.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { SeenParts } from '../../../src/checks/suite/seen-parts.js';
import type { TypedSystem } from '../../../src/define/define-system.js';
import type { MapValue } from '../../../src/protocol/maps/map-value.js';
import type { ActionTypes } from '../../../src/refinement/definition.js';
import type { SystemTypes } from '../../../src/refinement/system-types.js';
import { sized } from '../../campaign-size.js';

type Leaf = string | number | bigint | boolean | null | undefined | Uint8Array;

/** Whether runs come to a leaf; if not, why they never do. */
type Reached = true | { readonly never: string };

/** All that a state consists of: the compiler misses here what is added to the type. */
export type ShapeOf<T> = unknown extends T
  ? Reached
  : [Exclude<T, Leaf>] extends [never]
    ? Reached
    : ShapeOfParts<Exclude<T, Leaf>>;

type ShapeOfParts<T> = [T] extends [MapValue<infer _, infer V>]
  ? Each<V>
  : [T] extends [readonly (infer V)[]]
    ? Each<V>
    : { readonly [K in KeyOf<T>]: ShapeOf<At<T, K>> };

interface Each<V> {
  readonly each: ShapeOf<V>;
}

type KeyOf<T> = T extends unknown ? keyof T & string : never;
type At<T, K extends string> = T extends { readonly [_ in K]: infer V } ? V : never;

/** The paths of a shape's leaves, as `SeenParts` names them. */
const pathsOf = (shape: object, reached: boolean, above = ''): readonly string[] =>
  Object.entries(shape).flatMap(([key, part]: [string, true | object]) => {
    const path = `${above}${key === 'each' ? '*' : key}`;
    if (part === true || 'never' in part) return (part === true) === reached ? [path] : [];
    return pathsOf(part, reached, `${path}.`);
  });

/** Seeds that are run in any case; further ones only while something of the state was not reached. */
const seedsMin = sized(1, 12);

/**
 * Simulates clusters of `system` with these seeds, or as many as it takes: every part of the states that they come to
 * is seen by the judge of a host, and these parts are all that `shape` says.
 */
export const expectSeenWhole = async <T extends ActionTypes & SystemTypes>(
  system: TypedSystem<T>,
  shape: object,
  seeds: readonly number[],
  // The default seeds were chosen to reach every part under these versions.
  versions: { readonly holdVersion?: number } = {
    holdVersion: 4,
  },
): Promise<void> => {
  const parts = new SeenParts(await system.simulated());
  const missing = (): readonly string[] => {
    const altered = new Set(parts.altered);
    return pathsOf(shape, true).filter((path) => !altered.has(path));
  };
  for (const [i, seed] of seeds.entries()) {
    if (i >= seedsMin && missing().length === 0) break;
    const { found } = await simulate(parts.watched, {
      seed,
      steps: 600,
      faults: safeFaults(parts.watched.claims, faultNames),
      nodes: undefined,
      drawChecks: true,
      ...versions,
    });
    expect(found).toBeUndefined();
  }
  expect(parts.unseen).toEqual([]);
  expect(missing()).toEqual([]);
  const altered = new Set(parts.altered);
  expect(pathsOf(shape, false).filter((path) => altered.has(path))).toEqual([]);
};
