/** Tells the checks of purity about a build that the module hooks may not have seen: a stored or an embedded one. */
import { noteCatch } from '../../protocol/purity/caught-writes.js';
import { mayCatchIn } from '../../protocol/purity/may-catch.js';
import type { BuildModule } from './build.js';

/** Notes whether the build may catch the error of a write to frozen state. */
export const noteCatchesIn = (modules: readonly BuildModule[]): void => {
  if (modules.some(({ format, source, compiled }) => format !== 'json' && mayCatchIn(compiled ?? source))) noteCatch();
};
