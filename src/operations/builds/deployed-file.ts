/** Reads the file in which a node keeps since when it has its build. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as t from 'io-ts';
import { E } from '../../spec/prelude.js';
import { deployedFileName } from './deployment.js';

const deployedCodec = t.intersection([
  t.type({ format: t.literal('ironkeel-deployed'), version: t.literal(1), id: t.number, sinceMs: t.number }),
  t.partial({ needsTicks: t.boolean }),
]);

/** The file holds no data. Without it, the node counts as just deployed. */
export const deployedIn = (directory: string): t.TypeOf<typeof deployedCodec> | undefined => {
  const content = E.tryCatch(
    (): unknown => JSON.parse(readFileSync(join(directory, deployedFileName), 'utf8')),
    String,
  );
  return E.isRight(content) && deployedCodec.is(content.right) ? content.right : undefined;
};
