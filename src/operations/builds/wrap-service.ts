/** Puts a function around every call into a user's service. */

import type { AnyService } from '../../services/api.js';
import { type Definition, definitionKey, definitionOf } from '../../services/definition.js';
import type { Around } from '../../services/modules/late-require.js';

const wrapDefinition = (service: Definition, around: Around): Definition => {
  const inside =
    <A extends unknown[], R>(run: (...args: A) => R) =>
    (...args: A): R =>
      around(() => run(...args));
  const { requests, invariants, migrate, previous } = service;
  return {
    ...service,
    requests: new Map([...requests].map(([tag, request]) => [tag, { ...request, apply: inside(request.apply) }])),
    invariants: Object.fromEntries(Object.entries(invariants).map(([rule, holds]) => [rule, inside(holds)])),
    ...(migrate && { migrate: inside(migrate) }),
    ...(previous && { previous: wrapDefinition(previous, around) }),
  };
};

/** `api`, whose requests, invariants and migrations run inside `around`. */
export const wrapService = (api: AnyService, around: Around): AnyService => {
  const definition = wrapDefinition(definitionOf(api), around);
  return Object.create(Object.getPrototypeOf(api), {
    ...Object.getOwnPropertyDescriptors(api),
    [definitionKey]: { value: definition, enumerable: true },
  });
};
