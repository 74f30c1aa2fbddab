/** The abstraction of protocol steps, and the plan that the guide derives from coverage. */
import { describe, expect, it } from 'vitest';
import { Abstraction, type AbstractStep } from '../../../src/checks/simulator/guidance/abstraction.js';
import type { Coverage } from '../../../src/checks/simulator/guidance/coverage.js';
import { Guide } from '../../../src/checks/simulator/guidance/guide.js';
import type { RunOptions } from '../../../src/checks/simulator/run-result.js';

const initial = { role: 'follower', inner: { term: 0, log: [] as number[] } };
type State = typeof initial;

/** The abstraction of the last of these steps of three nodes. */
const last = (...steps: readonly (readonly [node: number, after: State])[]): AbstractStep | undefined => {
  const abstraction = new Abstraction(3);
  const states = [initial, initial, initial];
  return steps
    .map(([node, after]) => {
      const step = structuredClone(abstraction.step(node, states[node], after));
      states[node] = after;
      return step;
    })
    .at(-1);
};

const inTerm = (term: number): State => ({ ...initial, inner: { ...initial.inner, term } });
const leader: State = { ...initial, role: 'leader' };

describe('the abstraction of a step', () => {
  it('does not depend on the size of a number, or on the node', () => {
    expect(last([0, inTerm(1)])).toEqual(last([2, inTerm(700)]));
  });

  it('tells whether a number is ahead of the other nodes, level with the highest, or behind', () => {
    const steps = [6, 5, 4].map((term) => last([0, inTerm(5)], [1, inTerm(term)]));
    expect(new Set(steps.map((step) => step?.changes.join())).size).toBe(3);
    expect(steps.map((step) => step?.milestones.length)).toEqual([1, 0, 0]);
  });

  it('counts the modes of the nodes, whichever node has which', () => {
    expect(last([0, leader])?.milestones).toHaveLength(1);
    expect(last([0, leader])?.clusterMode).toBe(last([1, leader])?.clusterMode);
    expect(last([0, leader], [1, leader])?.clusterMode).not.toBe(last([1, leader])?.clusterMode);
    expect(last([0, leader], [0, initial])?.clusterMode).toBe(last([0, inTerm(1)])?.clusterMode);
  });
});

describe('the guide', () => {
  const plain = (seed: number): RunOptions => ({ seed, steps: 100, faults: [], nodes: undefined });
  const coverageOf = (seed: number): Coverage => ({
    outcomes: [[1, 0]],
    states: seed === 3 ? [[2, 40]] : [],
    faultySteps: 100,
  });

  it('mutates the run that reached something rare, at the step that reached it', () => {
    const guide = new Guide();
    for (let place = 0; place < 16; place++)
      guide.add(place, guide.plan(place, plain(place)) as RunOptions, coverageOf(place));
    expect(guide.plan(16, plain(16))).toMatchObject({ seed: 3, mutations: [{ at: 40, seed: 16 }] });
    expect(guide.result(16)).toEqual({ outcomes: 1, states: 1, keptRuns: 2, mutatedRuns: 0 });
  });

  it('waits for the earlier runs that a plan depends on', () => {
    const guide = new Guide();
    for (let place = 0; place < 16; place++) guide.plan(place, plain(place));
    for (let place = 1; place < 16; place++) guide.add(place, plain(place), coverageOf(place));
    expect(guide.plan(16, plain(16))).toBeUndefined();
    guide.add(0, plain(0), coverageOf(0));
    expect(guide.plan(16, plain(16))).toBeDefined();
  });
});
