/** The texts that the author of a monitor starts from. */
import { withinStack } from '../../model/spec.js';
import { readSource } from '../../modules/files.js';
import type { GeneratedMonitor } from '../compile.js';
import { readLocalModule } from '../local-module.js';
import { configSkeleton } from './config.js';
import { linkSkeleton } from './link.js';

/** The link and the `.cfg` for the module in `file`, whose `monitor` the link imports from `compiledPath`. */
export const skeletonOf = (
  file: string,
  libraries: readonly string[],
  monitor: GeneratedMonitor,
  compiledPath: string,
): { readonly link: string; readonly config: string } =>
  withinStack(() => {
    const module = readLocalModule(readSource(file), libraries);
    return { link: linkSkeleton(module, monitor, compiledPath), config: configSkeleton(module, monitor) };
  });
