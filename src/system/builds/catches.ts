/** Tells the checks of purity about a build that the module hooks may not have seen: a stored or an embedded one. */
import { mayCatchIn } from '../../protocol/purity/may-catch.js';
import { noteUserCode } from '../../protocol/purity/user-code.js';
import type { BuildModule } from './build.js';

const fileOf = (module: BuildModule | undefined): string | undefined => module?.path ?? module?.name;

/** Notes whether the build may catch the error of a write to frozen state. */
export const noteCatchesIn = (modules: readonly BuildModule[]): void => {
  const catching = modules.find(({ format, source, compiled }) => format !== 'json' && mayCatchIn(compiled ?? source));
  noteUserCode({ catches: fileOf(catching) });
};

/** Notes the CommonJS of a build too. A program that embeds the node may have loaded it before the hooks could see it. */
export const noteCodeIn = (modules: readonly BuildModule[]): void => {
  noteUserCode({ commonJs: fileOf(modules.find(({ format }) => format === 'commonjs')) });
  noteCatchesIn(modules);
};
