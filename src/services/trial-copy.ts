/** The copy of a service on which a node may try a request against a state other than the real one. */
import type { Definition } from './definition.js';

const copies = new WeakMap<Definition, Definition | undefined>();

/** A node calls this before it serves. `copy` is `undefined` if the code cannot be isolated. */
export const setTrialCopy = (service: Definition, copy: Definition | undefined): void => void copies.set(service, copy);

/** In a checker, nothing serves, so the service itself is used. */
export const trialCopyOf = (service: Definition): Definition | undefined =>
  copies.has(service) ? copies.get(service) : service;
