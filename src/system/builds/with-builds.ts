/** Connects a system to the stored builds of its service. */
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import type { BuildSource, buildLoader } from './load-builds.js';

/** `definition`, whose constants can execute the builds of `source` if their application is a service. */
export const withBuilds = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  source: BuildSource,
): SystemDefinition<T> => {
  const machineOf = definition.userCode?.machineOf;
  if (machineOf === undefined) return definition;
  let attach: ReturnType<typeof buildLoader> | undefined;
  return {
    ...definition,
    constantsFor: async (cluster, side) => {
      const constants = await definition.constantsFor(cluster, side);
      const machine = E.isRight(constants) ? machineOf(constants.right) : undefined;
      const code = machine && (await import('./service-code.js')).serviceCodeOf(machine);
      if (code === undefined) return constants;
      attach ??= (await import('./load-builds.js')).buildLoader(source);
      await attach(code, side);
      return constants;
    },
  };
};
