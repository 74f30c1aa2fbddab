import { expect, it } from 'vitest';
import { covering } from '../../src/refinement/host/covering.js';
import type { Component } from '../../src/refinement/host/host-refinement.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

interface Counter {
  readonly count: number;
  readonly owed: { readonly first: number; readonly last: number };
}

const me = endPoint('127.0.0.1:4100');
const state: Counter = { count: 1, owed: { first: 2, last: 3 } };

const component = (name: string, protocol: (s: Counter) => unknown): Component<Counter, Counter> => ({
  ...{ kind: 'whole', name, protocol },
  host: protocol,
});
const count = component('count', (s) => s.count);

it('names the parts of the state that no component reads', () => {
  expect(covering([count], state, me)).toEqual(
    E.left(expect.objectContaining({ code: 'COMPONENTS_WRONG', evidence: { missing: 'owed' } })),
  );
  expect(covering([], state, me)).toEqual(E.left(expect.objectContaining({ evidence: { missing: 'count, owed' } })));
});

it('accepts components that read parts of a field, or the whole state', () => {
  expect(E.isRight(covering([count, component('owed', ({ owed }) => [owed.first, owed.last])], state, me))).toBe(true);
  expect(E.isRight(covering([component('all', (s) => s)], state, me))).toBe(true);
  expect(E.isRight(covering([component('copy', (s) => ({ ...s }))], state, me))).toBe(true);
});

it("does not require a node's identity to be compared", () => {
  expect(E.isRight(covering([count, component('owed', (s) => s.owed)], { ...state, me }, me))).toBe(true);
});

it("reports a duplicate component, because a host's declarations would reach only one copy", () => {
  expect(covering([count, component('count', (s) => s.owed)], state, me)).toEqual(
    E.left(expect.objectContaining({ code: 'COMPONENTS_WRONG', evidence: { twice: 'count' } })),
  );
});
