/** The names of a protocol's actions. */
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';

/** Empty for a protocol that is not a table of actions. */
export const actionNamesOf = <T extends HostTypes>({ refinement }: SystemDefinition<T>): readonly string[] =>
  (refinement.protocol as { readonly names?: readonly string[] }).names ?? [];
