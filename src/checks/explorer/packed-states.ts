/**
 * Packs states for another thread. Structured cloning preserves plain values and their sharing, but not classes, so a
 * state that contains maps or bytes is sent in `toPlain` form.
 */
import { fromPlain, toPlain } from '../../refinement/values/index.js';
import { E } from '../../spec/prelude.js';

/** A state to be explored. */
export interface WaitingState {
  readonly id: number;
  readonly state: unknown;
}

/** `isPlain` says whether `state` was converted by `toPlain`. */
export interface PackedState extends WaitingState {
  readonly isPlain: boolean;
}

const survives = (value: unknown): boolean => {
  if (typeof value !== 'object' || value === null) return true;
  if (Array.isArray(value)) return value.every(survives);
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const key in value) if (!survives((value as Readonly<Record<string, unknown>>)[key])) return false;
  return true;
};

export const packed = (states: readonly WaitingState[]): readonly PackedState[] =>
  states.map(({ id, state }) =>
    survives(state) ? { id, state, isPlain: false } : { id, state: toPlain(state), isPlain: true },
  );

export const unpacked = (states: readonly PackedState[]): readonly WaitingState[] =>
  states.map(({ id, state, isPlain }) => {
    if (!isPlain) return { id, state };
    const value = fromPlain(state);
    if (E.isLeft(value)) throw new Error(`a state could not be transferred to another thread: ${value.left}`);
    return { id, state: value.right };
  });
