/** The root module of the bundle: the command line, and the test of whether a command may run from the bundle. */
import { statSync } from 'node:fs';
import { isBuiltIn } from '../../cluster/registry/systems.js';
import { isSpecPath, readConfig } from '../../operations/config/cluster-file.js';
import { parseYaml } from '../../platform/text/yaml.js';
import { isModulePath } from '../../services/modules/modules.js';
import { E } from '../../spec/prelude.js';
import { configPathIn } from '../config-flag.js';

export { main } from '../main.js';
export { onStarted } from './started.js';

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {};

const namesModule = (value: unknown): boolean =>
  typeof value === 'string'
    ? isModulePath(value)
    : Object.entries(fieldsOf(value)).some(([key, field]) => isModulePath(key) || namesModule(field));

const isBuiltInCluster = (path: string): boolean => {
  // A pipe can be read only once, and the command needs its contents.
  if (!statSync(path).isFile()) return false;
  const text = readConfig(path);
  if (E.isLeft(text)) return false;
  const { system, application, deployment } = fieldsOf(parseYaml(text.right).value);
  if (typeof system !== 'string' || namesModule(application)) return false;
  return isSpecPath(system) ? fieldsOf(deployment).host === undefined && !namesModule(deployment) : isBuiltIn(system);
};

/**
 * Whether the bundled command in `argv` is certain to load no module of the user's. Such a module imports the plain
 * build, whose classes differ from those of the bundle. The test has no side effects.
 */
export const needsOnlyBundle = (argv: readonly string[]): boolean => {
  if (argv[0] === 'keys') return true;
  const path = argv[0] === 'config' ? argv.slice(2).find((word) => word !== '--json') : configPathIn(argv);
  try {
    return path !== undefined && isBuiltInCluster(path);
  } catch {
    // The command reads the file again from the plain build, and reports what is wrong with it.
    return false;
  }
};
