/**
 * Compares a host's state with the protocol's, component by component, at a cost proportional to the change
 * (src/REDUCTION.md, "Judging by the change").
 */

import type { Touch } from '../../host/step/step-io.js';
import type { MapValue } from '../../protocol/maps/map-value.js';
import { type Check, holds, violated } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import {
  changedEqual,
  type Difference,
  equalChanges,
  equalValues,
  firstDifference,
  showValue,
} from '../values/index.js';
import { differenceAtPlace, isSmall, type Place, placesIn } from '../values/places.js';
import { shareEqualMaps } from '../values/share.js';
import type { Component, TableComponent } from './host-refinement.js';
import { union } from './key-union.js';

/**
 * Each step also compares a few entries whether or not they changed. This "rolling slice" cycles through the whole
 * state, and catches changes that the host did not declare. It is small, because an entry may be a large batch of
 * requests that is not in the CPU cache.
 */
const sliceEntries = 4;

type Key = string | number;
type Table = MapValue<Key, unknown>;

const noKeys: readonly Key[] = [];

const rule = "the host's state abstracts to the state that the protocol reaches";

const mismatch = (component: string, where: string, host: unknown, protocol: unknown, code = 'STATE_MISMATCH'): Check =>
  violated(code, rule, { component, where, host: showValue(host), protocol: showValue(protocol) });

const fromDifference = (component: string, d: Difference | undefined): Check =>
  d === undefined ? holds : mismatch(component, d.path.join('.'), d.right, d.left);

/**
 * The equality function for a table's entries. With `copiedFrom`, it compares only the parts in which either entry
 * differs from its source. That suffices because the same step compares the sources.
 */
const equalityOf = <H, S>({ copiedFrom }: TableComponent<H, S>, host: H, state: S): typeof equalValues => {
  if (copiedFrom === undefined) return equalValues;
  const [ofHost, ofProtocol] = [copiedFrom.host(host), copiedFrom.protocol(state)];
  return (value, hostValue) => equalChanges(ofProtocol, value, ofHost, hostValue);
};

const compareTable = <H, S>(c: TableComponent<H, S>, keys: readonly Key[], host: H, after: S): Check => {
  const table = c.protocol(after);
  const equal = equalityOf(c, host, after);
  for (let i = 0; i < keys.length; i++) {
    const key = keys[i] as Key;
    const hostValue = c.hostAt(host, key);
    const value = table.get(key);
    if (!equal(value, hostValue)) return mismatch(c.name, `[${String(key)}]`, hostValue, value);
  }
  return holds;
};

const compareWhole = <H, S>(c: Component<H, S>, host: H, state: S): Check => {
  if (c.kind !== 'table') {
    const protocol = c.protocol(state);
    const abstract = c.host(host);
    if (c.kind === 'whole' && equalValues(protocol, abstract)) return holds;
    return fromDifference(c.name, firstDifference(protocol, abstract));
  }
  const table = c.protocol(state);
  const sizes = compareSizes(c, host, table.size);
  return E.isLeft(sizes) ? sizes : compareTable(c, [...table.keys()], host, state);
};

const comparePlaces = (component: string, places: readonly Place[], ofHost: unknown, ofProtocol: unknown): Check => {
  for (const place of places) {
    const difference = differenceAtPlace(ofProtocol, ofHost, place);
    if (difference !== undefined) return fromDifference(component, difference);
  }
  return holds;
};

/** Two tables are equal if their sizes match and the host has every entry of the protocol's. */
const compareSizes = <H, S>(c: TableComponent<H, S>, host: H, size: number): Check => {
  const hostSize = c.hostSize(host);
  if (hostSize === size) return holds;
  return mismatch(c.name, 'size', hostSize, size);
};

/**
 * Generates a function that extracts every component from a protocol state. V8 can inline the accessors into it,
 * whereas a loop would call each separately and miss the CPU cache.
 */
const partsBy = <H, S>(components: readonly Component<H, S>[]): ((state: S) => readonly unknown[]) => {
  const names = components.map((_, i) => `c${i}`);
  const parts = names.map((name) => `${name}.protocol(state)`);
  return new Function('all', `const [${names.join()}] = all; return (state) => [${parts.join()}];`)(components);
};

/**
 * Compares a host with the protocol's state. Between steps, it keeps the position of the rolling slice, the last
 * protocol state, and the host's last persistent values.
 */
export class ComponentComparison<H, S> {
  readonly #components: readonly Component<H, S>[];
  readonly #sharesValues: boolean;
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #partsOf: (state: S) => readonly unknown[];
  /** For each component, whether to compare it even if neither side reports a change. */
  readonly #isWatched: readonly boolean[];
  readonly #hostLast: unknown[] = [];
  /** The protocol's state after the last step, and its components. */
  #last: { readonly state: S; readonly parts: readonly unknown[] } | undefined;
  readonly #touched: boolean[];
  /** The keys that the current step declared, for each component. */
  readonly #touchedKeys: (Key[] | undefined)[];
  #slice: { readonly index: number; readonly entries: Iterator<unknown> } | undefined;
  #nextSlice = 0;

  /** With `sharesValues`, each shareable map of the host adopts the protocol's memory if their contents are equal. */
  constructor(components: readonly Component<H, S>[], sharesValues = false) {
    this.#sharesValues = sharesValues;
    this.#components = components;
    this.#indexOf = new Map(components.map((c, i): [string, number] => [c.name, i]));
    this.#partsOf = partsBy(components);
    this.#isWatched = components.map(({ kind }) => kind === 'persistent');
    this.#touched = components.map(() => false);
    this.#touchedKeys = components.map(() => undefined);
  }

  /** Compares the entire state. */
  full(host: H, state: S): Check {
    for (const [i, c] of this.#components.entries()) {
      if (this.#sharesValues && c.kind === 'persistent') shareEqualMaps(undefined, c.protocol(state), c.host(host));
      const check = compareWhole(c, host, state);
      if (E.isLeft(check)) return check;
      if (c.kind === 'persistent') this.#hostLast[i] = c.host(host);
      if (c.kind === 'table') this.#adopt(c, host, c.protocol(state));
    }
    return holds;
  }

  /** Compares the host's declared changes, the protocol's changes, and the next rolling slice. */
  changed(host: H, touches: readonly Touch[], before: S, after: S): Check {
    const declared = this.#declare(touches);
    if (E.isLeft(declared)) return declared;
    const last = this.#last;
    const were = last !== undefined && last.state === before ? last.parts : this.#partsOf(before);
    const are = this.#partsOf(after);
    this.#last = { state: after, parts: are };
    for (let i = 0; i < this.#components.length; i++) {
      const isDeclared = this.#touched[i] || this.#touchedKeys[i] !== undefined;
      // `Object.is` avoids dereferencing both objects, as `===` would.
      if (!isDeclared && !this.#isWatched[i] && Object.is(were[i], are[i])) continue;
      const check = this.#changedComponent(i, host, were[i], are[i], after);
      this.#touched[i] = false;
      if (E.isLeft(check)) return check;
    }
    return this.#compareSlice(host, after);
  }

  /** Offers the host entries that were found equal; by default all. */
  #adopt({ adopt }: TableComponent<H, S>, host: H, table: Table, keys?: readonly Key[]): void {
    if (!this.#sharesValues || adopt === undefined) return;
    for (const key of keys ?? table.keys()) {
      const value = table.get(key);
      if (value !== undefined) adopt(host, key, value);
    }
  }

  #declare(touches: readonly Touch[]): Check {
    let name: string | undefined;
    let i: number | undefined;
    for (const touch of touches) {
      if (touch.component !== name) i = this.#indexOf.get(touch.component);
      name = touch.component;
      if (i === undefined)
        return violated('UNKNOWN_COMPONENT', 'a host declares changes of known components', { ...touch });
      // A key limits the comparison to one entry of a table. In all other cases, the whole component is marked.
      const keys = this.#touchedKeys[i];
      if (touch.key === undefined || this.#components[i]?.kind !== 'table') this.#touched[i] = true;
      else if (keys === undefined) this.#touchedKeys[i] = [touch.key];
      else if (keys[keys.length - 1] !== touch.key) keys.push(touch.key);
    }
    return holds;
  }

  #changedComponent(i: number, host: H, was: unknown, is: unknown, after: S): Check {
    const c = this.#components[i] as Component<H, S>;
    switch (c.kind) {
      case 'whole':
        return equalValues(is, c.host(host)) ? holds : compareWhole(c, host, after);
      case 'table': {
        const declared = this.#touchedKeys[i];
        this.#touchedKeys[i] = undefined;
        if (this.#touched[i]) return compareWhole(c, host, after);
        const changed = was === is ? noKeys : (is as Table).diff(was as Table);
        const check = compareTable(c, declared === undefined ? changed : union(declared, changed), host, after);
        if (E.isRight(check)) this.#adopt(c, host, is as Table, changed);
        return check;
      }
      case 'persistent': {
        const hostWas = this.#hostLast[i];
        const hostIs = c.host(host);
        this.#hostLast[i] = hostIs;
        if (this.#sharesValues && !shareEqualMaps(was, is, hostIs)) return compareWhole(c, host, after);
        // A declared change to an identical object must be an in-place write, which a diff would miss.
        if (this.#touched[i] && hostWas === hostIs) return compareWhole(c, host, after);
        if (equalChanges(was, is, hostWas, hostIs)) return holds;
        const protocolChange = fromDifference(c.name, changedEqual(was, is, hostIs));
        if (E.isLeft(protocolChange)) return protocolChange;
        // Look for a change that only the host made. Here, `left` is the host's value.
        const d = changedEqual(hostWas, hostIs, is);
        return d === undefined ? holds : mismatch(c.name, d.path.join('.'), d.left, d.right);
      }
    }
  }

  /** Compares the next bounded slice of the state. Successive calls cover every component in full. */
  #compareSlice(host: H, after: S): Check {
    const slice = this.#slice;
    if (slice === undefined) return this.#openSlice(host, after);
    const c = this.#components[slice.index] as Component<H, S>;
    const places: unknown[] = [];
    for (let n = 0; n < sliceEntries; n++) {
      const next = slice.entries.next();
      if (next.done) {
        this.#slice = undefined;
        break;
      }
      places.push(next.value);
    }
    return c.kind === 'table'
      ? compareTable(c, places as Key[], host, after)
      : comparePlaces(c.name, places as Place[], c.host(host), c.protocol(after));
  }

  #openSlice(host: H, after: S): Check {
    const index = this.#nextSlice;
    this.#nextSlice = (index + 1) % this.#components.length;
    const c = this.#components[index];
    if (c === undefined) return holds;
    const value = c.protocol(after);
    if (c.kind === 'table') {
      this.#slice = { index, entries: (value as Table).keys()[Symbol.iterator]() };
      return compareSizes(c, host, (value as Table).size);
    }
    if (c.kind === 'persistent' && !isSmall(value)) {
      this.#slice = { index, entries: placesIn(value, [], c.host(host)) };
      return comparePlaces(c.name, [[]], c.host(host), value);
    }
    return compareWhole(c, host, after);
  }
}
