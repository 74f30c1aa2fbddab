/**
 * The comparison of a host with the protocol, component by component, at the cost of what changed (docs/reduction.md,
 * "Judging by the change").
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
 * Entries of tables that are compared in each step although nobody claims that they changed. Few: an entry may be a
 * batch of many requests that lies cold in memory.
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
 * Equality of entries. That of copies rests on the values that they were copied from, which the same step compares:
 * both sides are equal wherever one of them is not what its origin is.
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

/** Equal sizes, and every entry of the protocol's equal: together that is equality of tables. */
const compareSizes = <H, S>(c: TableComponent<H, S>, host: H, size: number): Check => {
  const hostSize = c.hostSize(host);
  if (hostSize === size) return holds;
  return mismatch(c.name, 'size', hostSize, size);
};

/**
 * The protocol's part for each component. Compiled to a function of its own, into which the engine takes all these
 * short ones: called from a loop, each lies somewhere else in memory, and cold.
 */
const partsBy = <H, S>(components: readonly Component<H, S>[]): ((state: S) => readonly unknown[]) => {
  const names = components.map((_, i) => `c${i}`);
  const parts = names.map((name) => `${name}.protocol(state)`);
  return new Function('all', `const [${names.join()}] = all; return (state) => [${parts.join()}];`)(components);
};

/**
 * Compares one host with the protocol's state; remembers only the place of its rolling slice, and the persistent
 * values of both after the last step.
 */
export class ComponentComparison<H, S> {
  readonly #components: readonly Component<H, S>[];
  readonly #sharesValues: boolean;
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #partsOf: (state: S) => readonly unknown[];
  /** Whether a component is looked at even where neither side says that it changed. */
  readonly #isWatched: readonly boolean[];
  readonly #hostLast: unknown[] = [];
  /** The protocol's state after the last step, and its components. */
  #last: { readonly state: S; readonly parts: readonly unknown[] } | undefined;
  readonly #touched: boolean[];
  /** Of the step that is judged. */
  readonly #touchedKeys: (Key[] | undefined)[];
  #slice: { readonly index: number; readonly entries: Iterator<unknown> } | undefined;
  #nextSlice = 0;

  /** With `sharesValues`, the host adopts each of the protocol's `BytesMap`s that it has computed too. */
  constructor(components: readonly Component<H, S>[], sharesValues = false) {
    this.#sharesValues = sharesValues;
    this.#components = components;
    this.#indexOf = new Map(components.map((c, i): [string, number] => [c.name, i]));
    this.#partsOf = partsBy(components);
    this.#isWatched = components.map(({ kind }) => kind === 'persistent');
    this.#touched = components.map(() => false);
    this.#touchedKeys = components.map(() => undefined);
  }

  /** Everything, on both sides. */
  full(host: H, state: S): Check {
    for (const [i, c] of this.#components.entries()) {
      if (this.#sharesValues && c.kind === 'persistent') shareEqualMaps(undefined, c.protocol(state), c.host(host));
      const check = compareWhole(c, host, state);
      if (E.isLeft(check)) return check;
      if (c.kind === 'persistent') this.#hostLast[i] = c.host(host);
    }
    return holds;
  }

  /** The union of what the host declared and what the protocol changed, and the next rolling slice. */
  changed(host: H, touches: readonly Touch[], before: S, after: S): Check {
    const declared = this.#declare(touches);
    if (E.isLeft(declared)) return declared;
    const last = this.#last;
    const were = last !== undefined && last.state === before ? last.parts : this.#partsOf(before);
    const are = this.#partsOf(after);
    this.#last = { state: after, parts: are };
    for (let i = 0; i < this.#components.length; i++) {
      const isDeclared = this.#touched[i] || this.#touchedKeys[i] !== undefined;
      // `===` would look into both.
      if (!isDeclared && !this.#isWatched[i] && Object.is(were[i], are[i])) continue;
      const check = this.#changedComponent(i, host, were[i], are[i], after);
      this.#touched[i] = false;
      if (E.isLeft(check)) return check;
    }
    return this.#compareSlice(host, after);
  }

  #declare(touches: readonly Touch[]): Check {
    let name: string | undefined;
    let i: number | undefined;
    for (const touch of touches) {
      if (touch.component !== name) i = this.#indexOf.get(touch.component);
      name = touch.component;
      if (i === undefined)
        return violated('UNKNOWN_COMPONENT', 'a host declares changes of known components', { ...touch });
      // Without a key all of a table may have changed; with one only that entry. Other components have no entries.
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
        return compareTable(c, declared === undefined ? changed : union(declared, changed), host, after);
      }
      case 'persistent': {
        const hostWas = this.#hostLast[i];
        const hostIs = c.host(host);
        this.#hostLast[i] = hostIs;
        if (this.#sharesValues && !shareEqualMaps(was, is, hostIs)) return compareWhole(c, host, after);
        // Declared, and still the same value: if anything changed, it was written in place.
        if (this.#touched[i] && hostWas === hostIs) return compareWhole(c, host, after);
        if (equalChanges(was, is, hostWas, hostIs)) return holds;
        const protocolChange = fromDifference(c.name, changedEqual(was, is, hostIs));
        if (E.isLeft(protocolChange)) return protocolChange;
        // What the host changed and the protocol did not: `left` of this difference is the host's.
        const d = changedEqual(hostWas, hostIs, is);
        return d === undefined ? holds : mismatch(c.name, d.path.join('.'), d.left, d.right);
      }
    }
  }

  /** A bounded piece of the comparison of everything: after enough steps each component was compared as a whole. */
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
