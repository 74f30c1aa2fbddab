/** Puts a function around every call into a user's service. */

import type { AnyService } from '../../services/api.js';
import { type Definition, definitionKey, definitionOf } from '../../services/definition.js';
import type { Around } from '../../services/modules/late-require.js';

const wrapDefinition = (service: Definition, around: Around): Definition => {
  const inside =
    <A extends unknown[], R>(run: (...args: A) => R) =>
    (...args: A): R =>
      around(() => run(...args));
  const allInside = <A extends unknown[], R>(
    claims: Readonly<Record<string, (...args: A) => R>> = {},
  ): Record<string, (...args: A) => R> =>
    Object.fromEntries(Object.entries(claims).map(([rule, holds]) => [rule, inside(holds)]));
  const { requests, invariants, transitions, migrate, previous } = service;
  return {
    ...service,
    requests: new Map(
      [...requests].map(([tag, request]) => [
        tag,
        { ...request, apply: inside(request.apply), ensures: allInside(request.ensures) },
      ]),
    ),
    invariants: allInside(invariants),
    transitions: allInside(transitions),
    ...(migrate && { migrate: inside(migrate) }),
    ...(previous && { previous: wrapDefinition(previous, around) }),
  };
};

/** `api`, whose requests, claims and migrations run inside `around`. */
export const wrapService = (api: AnyService, around: Around): AnyService => {
  const definition = wrapDefinition(definitionOf(api), around);
  return Object.create(Object.getPrototypeOf(api), {
    ...Object.getOwnPropertyDescriptors(api),
    [definitionKey]: { value: definition, enumerable: true },
  });
};
