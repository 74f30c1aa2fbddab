/** Edits of a service's code that keep its version, and the checks that a switch to new code must pass. */

import { definitionAt, type LoadedBuild, missingCode, type ServiceCode } from '../../operations/builds/service-code.js';
import type { Definition } from '../../services/definition.js';
import { invariantMistake, shapeMistake } from '../../services/edit-check.js';
import { codeIn, type ManagedState } from './state.js';

/** How many earlier editions a rollback can return to without the checks. */
const editionsMax = 16;

const ownEdition = ({ configured, deployment }: ServiceCode): number | undefined =>
  configured.edition ?? deployment.own;

/** The edition that is active while the state names none, if the configured code differs from it. */
const unloggedEdition = (code: ServiceCode, app: ManagedState): number | undefined => {
  if (app.editions !== undefined || code.configured.latest.version !== app.version) return undefined;
  const active = code.buildFor(codeIn(app));
  return code.isConfigured(active) ? undefined : (active.edition ?? active.id);
};

/** What a switch to the configured code adds to `editions`. The leader decides it, and logs it with the switch. */
export const newEditions = (code: ServiceCode, app: ManagedState): readonly number[] =>
  app.isExact ? [unloggedEdition(code, app), ownEdition(code)].filter((edition) => edition !== undefined) : [];

/** `editions` after a switch. A new version starts over, because its `migrate` vouches for the data. */
export const editionsAfter = (app: ManagedState, version: number, added: readonly number[]): readonly number[] => {
  const kept = version === app.version ? (app.editions ?? []).filter((edition) => !added.includes(edition)) : [];
  return [...new Set([...kept, ...added])].slice(-editionsMax);
};

/** Whether the code has changed since the data got its version. */
export const isEdited = ({ editions = [] }: ManagedState): boolean => editions.length > 1;

/** The active code, unless the configured code is the same, or is a rollback, which must always be possible. */
const outgoing = (code: ServiceCode, app: ManagedState): Definition | undefined => {
  const edition = ownEdition(code);
  const isKnown = code.configured.latest.version === app.version && app.editions?.some((one) => one === edition);
  if (isKnown) return undefined;
  const build = (): LoadedBuild => code.buildFor(codeIn(app));
  const active = (): Definition => definitionAt(build().latest, app.version);
  if (missingCode(active) !== undefined) return undefined;
  return code.isConfigured(build()) && code.configured.latest.version === app.version ? undefined : active();
};

/** Why the configured code, under the active version, does not fit the data in `app`; `undefined` if it does. */
export const editMistake = (code: ServiceCode, app: ManagedState): string | undefined => {
  const { latest } = code.configured;
  const active = latest.version === app.version ? outgoing(code, app) : undefined;
  return active && shapeMistake(active, latest, app.state);
};

/** Names an invariant of the configured code that would fail on `next`, the service's state after the switch. */
export const switchBreach = (code: ServiceCode, app: ManagedState, next: unknown): string | undefined => {
  // A new cluster passes through every version, and has no data to protect.
  const active = app.state === code.initial ? undefined : outgoing(code, app);
  return active && invariantMistake(active, app.state, code.configured.latest, next);
};
