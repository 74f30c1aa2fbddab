/** The proof reads the shape of each schema, and a node runs its guard. This file refuses those that may differ. */
import { isDeepStrictEqual } from 'node:util';
import { showValue } from '../../refinement/values/index.js';
import { type Definition, versionsOf } from '../../services/definition.js';
import { schemaOf } from '../../services/retired.js';
import { type FieldType, type Shape, shapesIn, typeOf } from '../../services/shape.js';
import { E } from '../../spec/prelude.js';
import { lift } from '../interpreter/lift.js';
import { Foreign } from '../interpreter/values.js';
import { isBytes } from '../state/types.js';

const typesOf = ({ requests, events }: Definition): readonly FieldType[] => [
  ...requests.values().flatMap(({ args, returns, errors }) => [...args.values(), returns, ...(errors?.values() ?? [])]),
  ...(events?.values() ?? []),
];

/** Empty bounds would be contradictory facts, from which every claim follows. `S.int` checks them, a word does not. */
const hasInvalidBounds = (shape: Shape): boolean => {
  if (shape.kind === 'bigint') return BigInt(shape.min) > BigInt(shape.max);
  const [min, max] = shape.kind === 'int' ? [shape.min, shape.max] : [0, 'lengthMax' in shape ? shape.lengthMax : 0];
  return !Number.isSafeInteger(min) || !Number.isSafeInteger(max) || min > max;
};

/** `S.literal` checks nothing. An object may have no JSON, and `undefined` would make a field optional. */
const hasInvalidLiteral = (shape: Shape): boolean =>
  shape.kind === 'literal' &&
  shape.values.some((value) => value !== null && !['string', 'number', 'boolean'].includes(typeof value));

const sampledLengthMax = 4096;

/** Values that reach each member of a union, omit each optional part, and lie around the bounds. The first one fits. */
const samplesOf = (shape: Shape): readonly unknown[] => {
  switch (shape.kind) {
    case 'literal':
      return shape.values;
    case 'int':
      return [shape.min, shape.max, shape.min - 1, shape.max + 1];
    case 'bigint':
      return [BigInt(shape.min), BigInt(shape.max), BigInt(shape.min) - 1n, BigInt(shape.max) + 1n];
    case 'float':
      return [0.5];
    case 'endPoint':
      return ['10.0.0.1:9000'];
    case 'text':
    case 'bytes':
      return [0, shape.lengthMax, shape.lengthMax + 1]
        .filter((length) => length <= sampledLengthMax)
        .map((length) => (shape.kind === 'text' ? 'x'.repeat(length) : new Uint8Array(length)));
    case 'list':
      return [[], ...samplesOf(shape.item).map((item) => [item])];
    case 'optional':
      return [...samplesOf(shape.present), undefined];
    case 'union':
      return shape.members.flatMap(samplesOf);
    case 'struct': {
      const fields = Object.entries(shape.fields).map(([name, field]) => [name, samplesOf(field)] as const);
      const first = Object.fromEntries(fields.map(([name, [value]]) => [name, value]));
      return [first, ...fields.flatMap(([name, values]) => values.slice(1).map((one) => ({ ...first, [name]: one })))];
    }
  }
};

const isPlainData = (real: unknown): boolean =>
  typeof real !== 'object' ||
  real === null ||
  isBytes(real) ||
  (!(lift(real) instanceof Foreign) && Object.values(real).every(isPlainData));

/**
 * Compares the type with a new one that is built from its shape. The shape has only a copy of each default, and the
 * module may have changed a default, or the fields of a struct, after one of the two had read it.
 */
const differenceFromShape = ({ shape, fits, normalize }: FieldType): string | undefined => {
  const rebuilt = E.tryCatch(() => typeOf(schemaOf(shape)), E.toError);
  if (E.isLeft(rebuilt)) return `a schema cannot be written with S: ${rebuilt.left.message}`;
  for (const sample of samplesOf(shape)) {
    const real = normalize(sample);
    const expected = rebuilt.right.normalize(sample);
    if (!isPlainData(real))
      return 'a default of S.optional is not plain data: give it no getter, extra property or other prototype';
    if (fits(real) !== rebuilt.right.fits(expected) || (fits(real) && !isDeepStrictEqual(real, expected)))
      return `a schema does not treat ${showValue(sample)} as it declares: use plain data for its defaults, and do not change them or its fields later`;
  }
  return undefined;
};

/** Why the shapes of the service's versions cannot stand for their schemas; `undefined` if they can. */
export const schemaObstacle = (service: Definition): string | undefined => {
  const types = versionsOf(service).flatMap(typesOf);
  const shapes = types.flatMap(({ shape }) => shapesIn(shape));
  if (shapes.some(hasInvalidBounds))
    return 'a schema has an invalid bound, or allows no value: write it like S.int(1, 100)';
  if (shapes.some(hasInvalidLiteral)) return 'a value of S.literal is not a string, a number, a Boolean or null';
  if (types.some(({ hasForeignTag }) => hasForeignTag))
    return "a member of a sum allows a tag other than the member's name: use S.union";
  return types.map(differenceFromShape).find((why) => why !== undefined);
};
