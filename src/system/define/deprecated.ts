/** Helpers for the deprecated exports of several systems. Only their `deprecated.ts` files import this one. */
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { ParameterTable } from '../../spec/constants.js';

/** The inclusive bounds of each parameter in a table. */
export type ParameterRanges<T> = Readonly<Record<keyof T, { readonly min: number; readonly max: number }>>;

/** The bounds in a parameter table. */
export const rangesOf = <T extends ParameterTable>(table: T): ParameterRanges<T> =>
  Object.fromEntries(Object.entries(table).map(([name, [, min, max]]) => [name, { min, max }])) as ParameterRanges<T>;

/** The members that a system had when it was its own `SystemDefinition`. */
export interface DefinitionMembers<T extends HostTypes> {
  /** @deprecated Use `refinement` of the system's definition. */
  readonly refinement: SystemDefinition<T>['refinement'];
  /** @deprecated Use `createHost` of the system's definition. */
  readonly createHost: SystemDefinition<T>['createHost'];
  /** @deprecated Use `constants` of the system's definition. */
  readonly constants: SystemDefinition<T>['constants'];
}

/** Adds those members to `system` itself: its methods use private fields, so a copy would not work. */
export const withDefinitionMembers = <S extends object, T extends HostTypes>(
  system: S,
  { refinement, createHost, constants }: SystemDefinition<T>,
): S & DefinitionMembers<T> => Object.assign(system, { refinement, createHost, constants });
