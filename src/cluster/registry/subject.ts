/**
 * Lets the checkers and the test suites take a service's module, or its cluster configuration, in place of a system.
 */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { systemIn } from '../../operations/config/cluster-file.js';
import { UsageError } from '../../platform/outcome.js';
import { type AnyService, isService } from '../../services/api.js';
import { type Definition, definitionOf } from '../../services/definition.js';
import { type Exports, importModule, isDeployed, isModulePath } from '../../services/modules/modules.js';
import { seededService } from '../../services/readings.js';
import { E } from '../../spec/prelude.js';
import { configText, loadCluster } from './cluster-config.js';
import { isBuiltIn, isSystem, moduleOf, serviceEngine, systemNamed } from './systems.js';

/** A system and its application, as the command line names them. */
export interface NamedSubject {
  readonly system: string;
  readonly application: string | undefined;
}

/** The exports that `name` selects: all of a module's, or the one after `#`. */
const exportsOf = async (name: string): Promise<Exports> => {
  const module = isModulePath(name) && !isDeployed(name) ? moduleOf(name) : undefined;
  if (module === undefined) return {};
  const [file = '', exported] = module.split('#');
  // The module hooks slow down every import, so the package loads before them.
  await import('../../index.js');
  const loaded = await importModule(file);
  if (E.isLeft(loaded)) throw new UsageError(`${loaded.left}.`);
  return exported === undefined ? loaded.right : { default: loaded.right[exported] };
};

/** The service that `application` names, if it is one. Throws a `UsageError` if its module cannot be loaded. */
export const serviceNamed = async (application = ''): Promise<AnyService | undefined> => {
  const { default: exported } = await exportsOf(application);
  return isService(exported) ? exported : undefined;
};

/** The service that the checkers test by itself: an engine's application with seeded readings, or the system's own. */
export const checkedService = async (system: string, application?: string): Promise<Definition | undefined> => {
  const replicated = await serviceNamed(application);
  if (replicated !== undefined) return seededService(definitionOf(replicated));
  const { api } = await systemNamed(system);
  return api && definitionOf(api);
};

const configuredSubject = async (path: string): Promise<NamedSubject | undefined> => {
  if (!existsSync(path) || !isBuiltIn(systemIn(configText(path)) ?? '')) return undefined;
  const { system, application = '' } = (await loadCluster(path)).config;
  return isModulePath(application) ? { system, application: `./${relative('.', application)}` } : undefined;
};

/** What to check for the argument `name`. A module's system goes before its service. Throws a `UsageError`. */
export const subjectNamed = async (name: string, application?: string): Promise<NamedSubject> => {
  const given = { system: name, application };
  if (application !== undefined) return given;
  if (/\.ya?ml$/.test(name)) return (await configuredSubject(name)) ?? given;
  const exports = await exportsOf(name);
  const services = Object.keys(exports).filter((key) => isService(exports[key]));
  if (services.length === 0 || Object.values(exports).some(isSystem)) return given;
  // A module that declares a protocol may export its service and forget its system. A pass would then mislead.
  if (!services.includes('default'))
    throw new UsageError(
      `${name} exports no system. To check its service as an application, add "export default ${services[0]}", or pass ${name}#${services[0]}.`,
    );
  return { system: serviceEngine, application: name };
};
