/** Connects a system to the stored builds of its service. */
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import type { BuildSource, BuildStore } from './build-store.js';

/** `definition`, whose constants can execute the builds of `source` if their application is a service. */
export const withBuilds = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  source: BuildSource,
): SystemDefinition<T> => {
  const machineOf = definition.userCode?.machineOf;
  if (machineOf === undefined) return definition;
  let store: BuildStore | undefined;
  return {
    ...definition,
    constantsFor: async (cluster, side) => {
      const constants = await definition.constantsFor(cluster, side);
      const machine = E.isRight(constants) ? machineOf(constants.right) : undefined;
      const code = machine && (await import('./service-code.js')).serviceCodeOf(machine);
      if (code === undefined) return constants;
      if (definition.userCode?.hasNoFormerBuilds === true) delete code.configured.origin?.former;
      const { BuildStore } = await import('./build-store.js');
      store ??= new BuildStore(source);
      await store.attach(code, side);
      return constants;
    },
  };
};
