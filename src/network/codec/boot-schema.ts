/** The wire form of the `boot` input. */
import { type Boot, seedMax } from '../../spec/boot.js';
import { type Schema, schema } from './schema.js';

/** Join it to the schema of a protocol that has an `onBoot` action: `joinSchemas(mySchema, bootSchema)`. */
export const bootSchema: Schema<Boot> = schema((S) =>
  S.sum('tag')({ boot: S.struct({ tag: S.literal('boot'), seed: S.int(0, seedMax) }) }),
);
