/** Tells the checks of purity about a build that the module hooks may not have seen: a stored or an embedded one. */
import { noteUserCode, type UserCode } from '../../protocol/purity/user-code.js';
import { findingsIn, hidingCommonJs, type SourceFile } from '../../services/modules/write-hiding.js';
import type { BuildModule } from './build.js';

const findingsOf = (modules: readonly BuildModule[]): UserCode => {
  const files = modules.flatMap(({ name, path = name, format, source, compiled, imports }): SourceFile[] => {
    const covers = (specifier: string): boolean => Object.hasOwn(imports, specifier);
    return format === 'json' ? [] : [{ file: path, format, source: compiled ?? source, covers }];
  });
  return findingsIn(files, hidingCommonJs(files));
};

/** Notes whether the build may hide the error of a write to frozen state. */
export const noteCatchesIn = (modules: readonly BuildModule[]): void => {
  const { catches, indirect, asynchronous } = findingsOf(modules);
  noteUserCode({ catches, indirect, asynchronous });
};

/** Notes the CommonJS of a build too. A program that embeds the node may have loaded it before the hooks saw it. */
export const noteCodeIn = (modules: readonly BuildModule[]): void => noteUserCode(findingsOf(modules));
