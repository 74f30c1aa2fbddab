/** Checks, on a single state, that a refinement's components cover the whole protocol state. */
import { type Check, holds, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Component } from './host-refinement.js';

/** The fields of `state` that `look` reads. If it returns the state itself, all fields count as read. */
const fieldsRead = (state: object, look: (state: never) => unknown): ReadonlySet<unknown> => {
  const read = new Set<unknown>();
  const watched = new Proxy(state, {
    get: (target, name) => {
      read.add(name);
      return Reflect.get(target, name) as unknown;
    },
  });
  return look(watched as never) === watched ? new Set(Object.keys(state)) : read;
};

/**
 * Checks that component names are unique, and that some component reads each field of `state`, the initial state of
 * node `me`. A host bug in an unread field could go unnoticed forever. Fields that equal `me`, or that `strip` removes,
 * are exempt (see `HostRefinement.trace`).
 */
export const covering = <H, S>(
  components: readonly Component<H, S>[],
  state: S,
  me: EndPoint,
  strip: (state: S) => unknown = (whole) => whole,
): Check => {
  const rule = "each part of the protocol's state has a component of its own";
  const names = components.map(({ name }) => name);
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined) return violated('COMPONENTS_WRONG', rule, { twice });
  if (typeof state !== 'object' || state === null) return holds;
  const read = components.map(({ protocol }) => fieldsRead(state, protocol));
  const missing = Object.entries(strip(state) as object)
    .filter(([field, value]) => value !== me && !read.some((fields) => fields.has(field)))
    .map(([field]) => field);
  return missing.length === 0 ? holds : violated('COMPONENTS_WRONG', rule, { missing: missing.join(', ') });
};
