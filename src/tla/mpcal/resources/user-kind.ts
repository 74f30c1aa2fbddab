/** Loads a kind of resource from a user's module. */
import { dirname, resolve } from 'node:path';
import { importModule } from '../../../services/modules/modules.js';
import { E } from '../../../spec/prelude.js';
import type { Entry } from '../deployment/entry.js';
import type { ResourceKind } from '../shared/resource.js';

const isKind = (value: unknown): value is ResourceKind => {
  const { names, options, create } = (value ?? {}) as Partial<ResourceKind>;
  return Array.isArray(names) && names.length > 0 && Array.isArray(options) && typeof create === 'function';
};

/** The default export of the module at `path`, relative to the configuration. Throws a `TlaError`. */
export const userKindAt = async (path: string, entry: Entry): Promise<ResourceKind> => {
  const loaded = await importModule(resolve(dirname(entry.file), path));
  const kind = E.isLeft(loaded) ? entry.refuse(loaded.left) : loaded.right.default;
  if (isKind(kind)) return kind;
  return entry.refuse(
    `the default export of ${path} is not a resource; export the result of externalResource, or a ResourceKind with names, options and create`,
  );
};
