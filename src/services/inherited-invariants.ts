/** A version of a service has the invariants of the previous one, unless it declares them again or drops them. */

import type { Definition } from './definition.js';
import { ModuleFault } from './modules/modules.js';
import type { Predicates } from './predicates.js';

/** All invariants of a version that declares `own`. Throws a `ModuleFault` if `dropped` has a wrong name. */
export const withInherited = (
  previous: Definition | undefined,
  own: Predicates<unknown>,
  dropped: readonly string[] = [],
): Predicates<unknown> => {
  if (previous === undefined) return own;
  const { name, invariants } = previous;
  if (!Array.isArray(dropped) || !dropped.every((rule) => Object.hasOwn(invariants, rule)))
    throw new ModuleFault(
      `"upgrade.dropInvariants" of ${name} must list invariants of the previous version: choose from ${JSON.stringify(Object.keys(invariants))}`,
    );
  const twice = dropped.find((rule) => Object.hasOwn(own, rule));
  if (twice !== undefined)
    throw new ModuleFault(`${name} both drops and declares the invariant "${twice}": remove one of the two`);
  return { ...Object.fromEntries(Object.entries(invariants).filter(([rule]) => !dropped.includes(rule))), ...own };
};

/** What to do about a failed invariant that `service` has from its previous version; `undefined` for another one. */
export const inheritanceAdvice = ({ previous, declaredInvariants }: Definition, rule: string): string | undefined =>
  previous !== undefined && declaredInvariants?.includes(rule) === false
    ? `It is inherited from version ${previous.version}. If it no longer fits the state, declare it again, or list it in "upgrade.dropInvariants"`
    : undefined;
