/** Tables whose entries are earlier values of a persistent component: compared where they differ from it. */
import { beforeEach, describe, expect, it } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { ComponentComparison } from '../../src/refinement/host/component-comparison.js';
import type { Component, PersistentComponent } from '../../src/refinement/host/host-refinement.js';
import { codeOf } from './tally.js';

type Store = PersistentMap<number, { readonly n: number }>;

interface Host {
  store: Store;
  readonly copies: Map<number, Store>;
}

interface State {
  readonly store: Store;
  readonly copies: PersistentMap<number, Store>;
}

const store: PersistentComponent<Host, State> = {
  kind: 'persistent',
  name: 'store',
  host: (h) => h.store,
  protocol: (s) => s.store,
};

const components: readonly Component<Host, State>[] = [
  store,
  {
    kind: 'table',
    name: 'copies',
    hostAt: (h, key) => h.copies.get(key as number),
    hostKeys: (h) => h.copies.keys(),
    hostSize: (h) => h.copies.size,
    protocol: (s) => s.copies as PersistentMap<string | number, unknown>,
    copiedFrom: store,
  },
];

/** Values of the host that were looked at. */
let reads = 0;

const entry = (n: number) => ({
  get n() {
    reads++;
    return n;
  },
});

const entries = 10_000;
const storeOf = (value: (n: number) => { readonly n: number }): Store =>
  PersistentMap.of(Array.from({ length: entries }, (_, i): [number, { readonly n: number }] => [i, value(i)]));

let host: Host;
let before: State;
let comparison: ComponentComparison<Host, State>;

beforeEach(() => {
  host = { store: storeOf(entry), copies: new Map() };
  before = { store: storeOf((n) => ({ n })), copies: PersistentMap.empty() };
  comparison = new ComponentComparison(components);
  expect(codeOf(comparison.full(host, before))).toBeUndefined();
  reads = 0;
});

/** A step in which the store changes, is copied, and changes again; `copied`: what the host has for a copy. */
const step = (copied: (store: Store) => Store): string | undefined => {
  const [is, also] = [before.store.set(1, { n: -1 }), host.store.set(1, entry(-1))];
  const after = { store: is.set(2, { n: -2 }), copies: before.copies.set(0, is) };
  host.store = also.set(2, entry(-2));
  host.copies.set(0, copied(also));
  return codeOf(comparison.changed(host, [{ component: 'copies', key: 0 }], before, after));
};

describe('a copy of a large value', () => {
  it('costs only as much as the changes since it was made', () => {
    expect(step((copied) => copied)).toBeUndefined();
    expect(reads).toBeLessThan(20);
  });

  it.each<[string, (copied: Store) => Store]>([
    ['in an entry that has changed since', (copied) => copied.set(2, { n: 3 })],
    ['in an unchanged entry', (copied) => copied.set(5000, { n: 3 })],
    ['an extra entry', (copied) => copied.set(entries, { n: 3 })],
    ['a missing entry', (copied) => copied.delete(7)],
    ['a copy that was made too late', () => host.store],
  ])('that is wrong is noticed in its step: %s', (_, wrong) => {
    expect(step(wrong)).toBe('STATE_MISMATCH');
  });

  it('that is lost is noticed', () => {
    expect(step((copied) => copied)).toBeUndefined();
    const after = { ...before, store: before.store, copies: PersistentMap.of([[0, before.store]]) };
    host = { store: host.store, copies: new Map() };
    expect(codeOf(new ComponentComparison([components[1] as Component<Host, State>]).full(host, after))).toBe(
      'STATE_MISMATCH',
    );
  });
});
