/** The edits of a service's code that a log of an earlier protocol version has recorded. */
import type { ManagedState } from './state.js';

const editionsMax = 16;

/** `editions` after a switch. A new version starts over, because its `migrate` vouches for the data. */
export const editionsAfter = (app: ManagedState, version: number, added: readonly number[]): readonly number[] => {
  const kept = version === app.version ? (app.editions ?? []).filter((edition) => !added.includes(edition)) : [];
  return [...new Set([...kept, ...added])].slice(-editionsMax);
};

/** Whether the code has changed since the data got its version. */
export const isEdited = ({ editions = [] }: ManagedState): boolean => editions.length > 1;
