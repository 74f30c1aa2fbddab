/**
 * A version of a service has the invariants and transitions of the previous one, unless it declares them again or drops
 * them.
 */

import type { Definition } from './definition.js';
import { ModuleFault } from './modules/modules.js';

type Rules = Required<Pick<Definition, 'invariants' | 'transitions'>>;

/** All rules of a version that declares `own`. Throws a `ModuleFault` if `dropped` has a wrong name. */
export const withInherited = (previous: Definition | undefined, own: Rules, dropped: readonly string[] = []): Rules => {
  if (previous === undefined) return own;
  const { name, invariants, transitions = {} } = previous;
  const earlier = Object.keys({ ...invariants, ...transitions });
  if (!Array.isArray(dropped) || !dropped.every((rule) => earlier.includes(rule)))
    throw new ModuleFault(
      `"upgrade.dropInvariants" of ${name} must list invariants of the previous version: choose from ${JSON.stringify(earlier)}`,
    );
  const declared = Object.keys({ ...own.invariants, ...own.transitions });
  const twice = dropped.find((rule) => declared.includes(rule));
  if (twice !== undefined)
    throw new ModuleFault(`${name} both drops and declares the invariant "${twice}": remove one of the two`);
  const kept = <A>(rules: Readonly<Record<string, A>>): Record<string, A> =>
    Object.fromEntries(Object.entries(rules).filter(([rule]) => !dropped.includes(rule)));
  return {
    invariants: { ...kept(invariants), ...own.invariants },
    transitions: { ...kept(transitions), ...own.transitions },
  };
};

/** What to do about a failed rule that `service` has from its previous version; `undefined` for another one. */
export const inheritanceAdvice = ({ previous, declaredInvariants }: Definition, rule: string): string | undefined =>
  previous !== undefined && !declaredInvariants.includes(rule)
    ? `It is inherited from version ${previous.version}. If it no longer fits the state, declare it again, or list it in "upgrade.dropInvariants"`
    : undefined;
