/**
 * Abstracts the protocol steps of any system, without help from its author. A step is reduced to the fields that it
 * changed. Booleans and words (enum-like strings) keep their value, and together form the node's mode. Numbers and the
 * sizes of collections keep only their direction and their rank among the nodes, so that a run does not look new merely
 * because its counters have grown.
 */
import { MapValue } from '../../../protocol/maps/map-value.js';
import { isRecord } from '../../../protocol/values/kind.js';

/** Mixes two 32-bit hashes. */
export const mix = (a: number, b: number): number => {
  const mixed = Math.imul(a ^ (a >>> 15), 0x85eb_ca6b) + Math.imul(b, 0x9e37_79b1);
  return Math.imul(mixed ^ (mixed >>> 13), 0xc2b2_ae35);
};

/** A 32-bit hash of a text (FNV-1a). */
export const hashOf = (text: string): number => {
  let hash = 0x811c_9dc5 | 0;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x0100_0193);
  return hash;
};

/** Objects that are nested deeper count as one value. */
const depthMax = 4;

/** Matches field names and enum values, as opposed to data such as addresses and keys. */
const word = /^[a-z][a-z_ -]{0,31}$/i;

const abstractValues = {
  absent: 1,
  other: 2,
  false: 3,
  true: 4,
  down: 5,
  level: 6,
  behind: 7,
  top: 8,
  ahead: 9,
} as const;

/** A place in the state of a node. */
class Field {
  readonly hash: number;
  /** The latest magnitude at each node; a node has none until the field first changes somewhere. */
  readonly magnitudes: number[] = [];
  readonly #children = new Map<string, Field>();

  constructor(hash: number) {
    this.hash = hash;
  }

  /** The nested field `key`. Keys that look like data, such as addresses, all get the same hash. */
  child(key: string): Field {
    let child = this.#children.get(key);
    if (child === undefined) {
      child = new Field(mix(this.hash, word.test(key) ? hashOf(key) : 0));
      this.#children.set(key, child);
    }
    return child;
  }
}

const magnitudeOf = (value: unknown): number | undefined => {
  if (typeof value === 'number') return value;
  if (Array.isArray(value)) return value.length;
  return value instanceof MapValue ? value.size : undefined;
};

/** The hash of a boolean or an enum-like string; 0 for any other value. */
const modeOf = (value: unknown): number => {
  if (typeof value === 'boolean') return abstractValues[`${value}`];
  return typeof value === 'string' && word.test(value) ? hashOf(value) : 0;
};

/** What one step changed. The arrays are reused by the next step. */
export interface AbstractStep {
  /** One hash for each changed field, of the field and its abstract value. */
  readonly changes: readonly number[];
  /** Those of `changes` that switched a boolean or a word, or took a number beyond that of every other node. */
  readonly milestones: readonly number[];
  /** A hash of the node's booleans and words after the step. */
  readonly mode: number;
  /** A hash of the modes of all nodes, whichever node has which. */
  readonly clusterMode: number;
}

/** Tracks the abstract state of each node in one run. A step skips the parts of the state that did not change. */
export class Abstraction {
  readonly #root = new Field(0);
  readonly #states: unknown[] = [];
  readonly #modes: number[];
  readonly #step = { changes: [] as number[], milestones: [] as number[], mode: 0, clusterMode: 0 };

  constructor(nodes: number) {
    this.#modes = new Array<number>(nodes).fill(0);
  }

  /** `node` counts from 0. */
  step(node: number, before: unknown, after: unknown): AbstractStep {
    const step = this.#step;
    step.changes.length = 0;
    step.milestones.length = 0;
    step.mode = this.#modes[node] ?? 0;
    // Compare with the last state seen rather than with `before`. The two differ if the node has lost its state.
    this.#compare(this.#root, node, this.#states[node] ?? before, after, 0);
    this.#states[node] = after;
    this.#modes[node] = step.mode;
    step.clusterMode = 0;
    for (const mode of this.#modes) step.clusterMode = (step.clusterMode + mix(mode, 1)) | 0;
    return step;
  }

  #compare(field: Field, node: number, was: unknown, is: unknown, depth: number): void {
    if (was === is) return;
    if (depth < depthMax && isRecord(was) && isRecord(is)) {
      for (const key in is) {
        const value = is[key];
        const old = was[key];
        if (value !== old) this.#compare(field.child(key), node, old, value, depth + 1);
      }
      return;
    }
    const step = this.#step;
    const [oldMode, mode] = [modeOf(was), modeOf(is)];
    if (oldMode !== 0) step.mode ^= mix(field.hash, oldMode);
    if (mode !== 0) step.mode ^= mix(field.hash, mode);
    const value = mode === 0 ? this.#abstractValue(field, node, was, is) : mode;
    const change = mix(field.hash, value);
    step.changes.push(change);
    if (mode !== 0 || value === abstractValues.ahead) step.milestones.push(change);
  }

  #abstractValue({ magnitudes }: Field, node: number, was: unknown, is: unknown): number {
    const magnitude = magnitudeOf(is);
    if (magnitude === undefined) return is === undefined || is === null ? abstractValues.absent : abstractValues.other;
    const old = magnitudeOf(was) ?? 0;
    while (magnitudes.length < this.#modes.length) magnitudes.push(old);
    magnitudes[node] = magnitude;
    if (magnitude <= old) return magnitude < old ? abstractValues.down : abstractValues.level;
    let highest = -Infinity;
    for (let i = 0; i < magnitudes.length; i++) if (i !== node) highest = Math.max(highest, magnitudes[i] as number);
    if (magnitude === highest) return abstractValues.top;
    return magnitude > highest ? abstractValues.ahead : abstractValues.behind;
  }
}
