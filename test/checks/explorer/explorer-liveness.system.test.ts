/** Leads-to under weak fairness: what refutes it, what does not. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  alwaysEventually,
  ExploreRefusal,
  eventuallyAlways,
  explore,
  type Fairness,
  leadsTo,
  type StateModel,
} from '../../../src/checks/explorer/index.js';
import { sized } from '../../campaign-size.js';

/** Fair action instances of small graphs. */
const labels = ['a', 'b', 'c'];

/** A graph as a model: the nodes are states, each edge an action instance. */
const graph = (
  edges: readonly (readonly [from: number, to: number, action?: string])[],
  premise: (s: number) => boolean,
  goal: (s: number) => boolean,
  more: Partial<StateModel<number, string>> = {},
): StateModel<number, string> => ({
  name: 'graph',
  init: () => [0],
  successors: (state, emit) => {
    for (const [from, to, action] of edges) if (from === state) emit(action ?? `${from}-${to}`, to);
  },
  properties: [leadsTo('premise leads to goal', premise, goal)],
  ...(more as object),
});

const is =
  (...wanted: readonly number[]) =>
  (s: number): boolean =>
    wanted.includes(s);

const shape = async (model: StateModel<number, string>) => {
  const { found, fault, complete } = await explore(model);
  expect(fault).toBeUndefined();
  expect(complete).toBe(true);
  return found.map(({ code, trace, loopFrom }) => ({
    code,
    states: trace.map(({ state }) => Number(state)),
    loopFrom,
  }));
};

describe('leads-to', () => {
  it('is incomplete if a limit ends its second pass', async () => {
    const states = 1_000;
    let judged = 0;
    let onJudged = (): void => undefined;
    const slow = (): boolean => {
      judged++;
      onJudged();
      for (const until = performance.now() + 1; performance.now() < until;);
      return true;
    };
    const line: StateModel<number, string> = {
      name: 'line',
      init: () => [0],
      successors: (n, emit) => {
        if (n < states) emit(`to ${n + 1}`, n + 1);
      },
      properties: [leadsTo('the start leads to the end', slow, (n) => n === states)],
    };
    // The time stands still until the second pass begins.
    const limited = await explore(line, { timeLimitMs: 30, nowMs: () => judged });
    expect(limited).toMatchObject({ complete: false, stopped: 'time', found: [], distinct: states + 1 });
    expect(judged).toBeLessThan(states);
    const stop = new AbortController();
    onJudged = () => stop.abort();
    expect(await explore(line, { signal: stop.signal })).toMatchObject({ complete: false, stopped: 'interrupted' });
  });

  it('is refuted by a cycle that avoids the goal, without a terminal state', async () => {
    // From 2 it goes back to 1 for ever; the goal 3 is never enabled in 1.
    const found = await shape(
      graph(
        [
          [0, 1],
          [1, 2],
          [2, 1],
          [2, 3],
        ],
        is(0),
        is(3),
      ),
    );
    expect(found).toEqual([{ code: 'LEADS_TO', states: [0, 1, 2, 1], loopFrom: 1 }]);
  });

  it('holds if weak fairness leads out of every cycle', async () => {
    // "leave" is enabled in both states of the cycle, and is one instance.
    const edges = [
      [0, 1],
      [1, 2],
      [2, 1],
      [1, 3, 'leave'],
      [2, 3, 'leave'],
    ] as const;
    expect(await shape(graph(edges, is(0), is(3)))).toEqual([]);
  });

  it('is refuted if only an unfair action leads out', async () => {
    const edges = [
      [0, 1],
      [1, 2],
      [2, 1],
      [1, 3, 'leave'],
      [2, 3, 'leave'],
    ] as const;
    const found = await shape(graph(edges, is(0), is(3), { fair: (action) => action !== 'leave' }));
    expect(found).toMatchObject([{ code: 'LEADS_TO' }]);
  });

  it('applies fairness per instance, so two alternately enabled instances force no step', async () => {
    const edges = [
      [0, 1],
      [1, 2],
      [2, 1],
      [1, 3, 'leave(1)'],
      [2, 3, 'leave(2)'],
    ] as const;
    expect(await shape(graph(edges, is(0), is(3)))).toMatchObject([{ code: 'LEADS_TO', loopFrom: 1 }]);
  });

  it('is not misled by two paths that merge', async () => {
    // 3 is reached on two ways; that is no cycle.
    expect(
      await shape(
        graph(
          [
            [0, 1],
            [0, 2],
            [1, 3],
            [2, 3],
            [3, 4],
          ],
          is(0),
          is(4),
        ),
      ),
    ).toEqual([]);
  });

  it('is refuted by a path to a terminal state, whichever paths merge into it', async () => {
    const found = await shape(
      graph(
        [
          [0, 1],
          [0, 2],
          [1, 3],
          [2, 3],
          [3, 4],
          [2, 5],
        ],
        is(0),
        is(4),
      ),
    );
    expect(found).toEqual([{ code: 'LEADS_TO', states: [0, 2, 5], loopFrom: 2 }]);
  });

  it('is refuted by a state in which only unfair actions are enabled', async () => {
    const found = await shape(graph([[0, 1, 'crash']], is(0), is(1), { fair: () => false }));
    expect(found).toEqual([{ code: 'LEADS_TO', states: [0], loopFrom: 0 }]);
  });

  it('ignores stuttering steps', async () => {
    const found = await shape(
      graph(
        [
          [0, 1],
          [1, 1],
        ],
        is(0),
        is(2),
      ),
    );
    expect(found).toEqual([{ code: 'LEADS_TO', states: [0, 1], loopFrom: 1 }]);
  });

  it('requires the goal after every premise, and only then', async () => {
    // The goal 1 comes before the premise 2, and never again.
    expect(
      await shape(
        graph(
          [
            [0, 1],
            [1, 2],
          ],
          is(2),
          is(1),
        ),
      ),
    ).toMatchObject([{ states: [0, 1, 2] }]);
    // The cycle of 0 and 1 avoids the goal, but the premise comes later.
    expect(
      await shape(
        graph(
          [
            [0, 1],
            [1, 0],
            [1, 2],
            [2, 3],
          ],
          is(2),
          is(3),
        ),
      ),
    ).toEqual([]);
    // Premise and goal together.
    expect(await shape(graph([[0, 1]], is(0), is(0)))).toEqual([]);
  });

  it('is vacuous if the premise is never reached', async () => {
    const { found } = await explore(graph([[0, 1]], is(9), is(1)));
    expect(found).toMatchObject([{ code: 'PREMISE_NEVER_REACHED', rule: 'premise leads to goal' }]);
  });

  it('is not checked unless all states were explored', async () => {
    const result = await explore(
      graph(
        [
          [0, 1],
          [1, 2],
          [2, 3],
        ],
        is(9),
        is(1),
      ),
      { statesMax: 2 },
    );
    expect(result).toMatchObject({ complete: false, found: [] });
  });

  it('cannot be used with symmetry', async () => {
    const model = graph([[0, 1]], is(0), is(1), { canonical: (s) => s });
    await expect(explore(model, { symmetry: true })).rejects.toThrow(ExploreRefusal);
    await expect(explore(model, { symmetry: true })).rejects.toThrow(
      /Symmetry reduction cannot be used with the leads-to property/,
    );
  });

  it('says in one sentence that a premise threw', async () => {
    const broken = (): boolean => {
      throw new Error('no premise');
    };
    const { fault, complete } = await explore(graph([[0, 1]], broken, is(1)));
    expect(complete).toBe(false);
    expect(fault?.sentence).toMatch(
      /^the property "premise leads to goal" threw Error: no premise \(\S+\.test\.ts:\d+\) in the state 0$/,
    );
  });

  it('shows a cycle that serves every fair instance', async () => {
    // In the component of 1, 2 and 3 the instance a is enabled everywhere, and taken only from 3.
    const edges = [
      [0, 1],
      [1, 2, 'b'],
      [2, 1, 'c'],
      [2, 3, 'd'],
      [1, 9, 'a'],
      [2, 9, 'a'],
      [3, 1, 'a'],
    ] as const;
    const [found] = await shape(graph(edges, is(0), is(9)));
    expect(found).toEqual({ code: 'LEADS_TO', states: [0, 1, 2, 3, 1], loopFrom: 1 });
  });

  it('holds under strong fairness if an instance is enabled infinitely often', async () => {
    // "deliver" is possible in 1 alone, and each time the packet may be lost instead.
    const edges = [
      [0, 1, 'send'],
      [1, 0, 'lose'],
      [1, 2, 'deliver'],
    ] as const;
    const channel = (fair: (action: string) => Fairness) => graph(edges, is(0), is(2), { fair });
    const [refuted] = (await explore(channel((action) => action !== 'lose'))).found;
    expect(refuted).toMatchObject({
      code: 'LEADS_TO',
      loopFrom: 0,
      evidence: { missed: 'deliver would lead towards the goal in state 1, but it is disabled in state 0' },
    });
    expect(await shape(channel((action) => (action === 'deliver' ? 'strong' : action === 'send')))).toEqual([]);
  });

  it('reports that no fairness condition forces the step toward the goal, or that there is no such step', async () => {
    const unfair = await explore(graph([[0, 1, 'repair']], is(0), is(1), { fair: () => false }));
    expect(unfair.found[0]?.evidence.missed).toBe(
      'repair would lead towards the goal in state 0, but no fairness condition requires it',
    );
    const lost = await explore(graph([[0, 1]], is(0), is(9)));
    expect(lost.found[0]?.evidence).not.toHaveProperty('missed');
  });

  it('has forms for "infinitely often" and "eventually always"', async () => {
    const ring = [
      [0, 1],
      [1, 2],
      [2, 1],
    ] as const;
    const stating = (property: StateModel<number, string>['properties'][number]) =>
      shape(graph(ring, is(), is(), { properties: [property] }));
    expect(await stating(alwaysEventually('1 comes again', is(1)))).toEqual([]);
    expect(await stating(alwaysEventually('0 comes again', is(0)))).toMatchObject([{ code: 'LEADS_TO', loopFrom: 1 }]);
    expect(await stating(eventuallyAlways('0 is left for ever', (s) => s !== 0))).toEqual([]);
    // What breaks it is where it goes round.
    expect(await stating(eventuallyAlways('2 is left for ever', (s) => s !== 2))).toEqual([
      { code: 'LEADS_TO', states: [0, 1, 2, 1, 2], loopFrom: 2 },
    ]);
  });

  it('agrees with a search of all subsets of states on small graphs, whatever the bounds cut off', async () => {
    const nodes = 5;
    const edge = fc.tuple(fc.nat(nodes - 1), fc.nat(nodes - 1), fc.constantFrom(...labels, 'unfair'));
    const strong = fc.subarray([...labels]);
    const parts = fc.tuple(fc.array(edge, { maxLength: 12 }), fc.nat(nodes - 1), fc.constantFrom(0, 4), strong);
    await fc.assert(
      fc.property(parts, fc.boolean(), async ([edges, goal, cut, strong], lasts) => {
        const within = (n: number): boolean => cut === 0 || n !== cut;
        const fair = (action: string): Fairness => (strong.includes(action) ? 'strong' : action !== 'unfair');
        const { properties } = graph(edges, is(0), is(goal));
        const model = graph(edges, is(0), is(goal), {
          fair,
          within,
          properties: lasts ? [eventuallyAlways('the goal is left for ever', (s) => s !== goal)] : properties,
        });
        const { found, open, complete } = await explore(model);
        const starves = (beyond: boolean): boolean =>
          (lasts || goal !== 0) && starvable({ edges, nodes, goal, within, strong, lasts }, beyond);
        expect(found.length > 0).toBe(starves(false));
        expect(open.length > 0).toBe(!starves(false) && starves(true));
        expect(complete).toBe(open.length === 0);
        for (const { trace, loopFrom = 0 } of found) {
          const taken = trace.slice(loopFrom + 1).map(({ action }) => action);
          const round = trace.slice(loopFrom).map(({ state }) => Number(state));
          const isOff = (label: string) => (n: number) => !edges.some(([a, b, l]) => l === label && a === n && a !== b);
          for (const label of labels.filter((l) => !taken.includes(l)))
            expect(strong.includes(label) ? round.every(isOff(label)) : round.some(isOff(label))).toBe(true);
          expect(round.includes(goal)).toBe(lasts);
        }
      }),
      { numRuns: sized(300, 1_500) },
    );
  });
});

interface Light {
  readonly colour: 'red' | 'green' | 'broken';
  readonly waiting: number;
}

type Change = 'arrive' | 'switch' | 'pass' | 'break';

/** A crossing where at most three wait within the bounds, and what its light does. */
const crossing = (
  light: (s: Light, action: Change) => Light | undefined,
  fair: (action: Change) => boolean = () => true,
): StateModel<Light, Change> => ({
  name: 'crossing',
  init: () => [{ colour: 'red', waiting: 0 }],
  actions: () => ['arrive', 'switch', 'pass', 'break'],
  next: (s, action) => (action === 'arrive' ? { ...s, waiting: s.waiting + 1 } : light(s, action)),
  within: ({ waiting }) => waiting <= 3,
  fair,
  properties: [
    leadsTo(
      'who waits sees green',
      (s) => s.waiting > 0,
      (s) => s.colour === 'green',
    ),
  ],
});

/** A light that works. */
const working = (s: Light, action: Change): Light | undefined => {
  if (action === 'switch') return s.colour === 'red' && s.waiting > 0 ? { ...s, colour: 'green' } : undefined;
  return action === 'pass' && s.colour === 'green' ? { colour: 'red', waiting: s.waiting - 1 } : undefined;
};

describe('leads-to within bounds', () => {
  it('holds if fairness reaches the goal within the bounds', async () => {
    for (const fair of [() => true, (action: Change) => action !== 'arrive']) {
      const result = await explore(crossing(working, fair));
      expect(result).toMatchObject({ complete: true, found: [], open: [] });
      expect(result.cut).toBeGreaterThan(0);
    }
  });

  it.each<[string, StateModel<Light, Change>, readonly (string | undefined)[]]>([
    ['nothing else happens', crossing(() => undefined), [undefined, 'arrive', 'arrive', 'arrive', 'arrive']],
    [
      'nothing else happens after one particular step',
      crossing((s, action) =>
        action === 'break' && s.colour === 'red' ? { ...s, colour: 'broken' } : working(s, action),
      ),
      [undefined, 'arrive', 'arrive', 'arrive', 'break', 'arrive'],
    ],
    [
      'the step that leads to the goal has no fairness condition',
      crossing(working, (action) => action !== 'switch'),
      [undefined, 'arrive', 'arrive', 'arrive', 'arrive'],
    ],
  ])('is unknown if the bounds cut off every fair continuation: %s', async (_, model, actions) => {
    const { complete, stopped, found, open } = await explore(model);
    expect({ complete, stopped, found }).toEqual({ complete: false, stopped: undefined, found: [] });
    expect(open).toMatchObject([{ rule: 'who waits sees green' }]);
    expect(open[0]?.trace.map(({ action }) => action)).toEqual(actions);
    expect(open[0]?.trace.at(-1)?.state).toContain('waiting: 4');
  });

  it('is unknown if a fair step leaves a cycle for an unexplored state', async () => {
    const edges = [
      [0, 1],
      [1, 2],
      [2, 1],
      [1, 4, 'out'],
      [2, 4, 'out'],
    ] as const;
    const { complete, found, open } = await explore(graph(edges, is(0), is(9), { within: (s) => s < 3 }));
    expect({ complete, found }).toEqual({ complete: false, found: [] });
    expect(open[0]?.trace.map(({ state }) => state)).toEqual(['0', '1', '4']);
  });

  it('is refuted by a counterexample within the bounds, whatever else they cut off', async () => {
    const unfair = await explore(
      crossing(
        () => undefined,
        (action) => action !== 'arrive',
      ),
    );
    expect(unfair.found).toMatchObject([{ code: 'LEADS_TO', trace: [{}, { action: 'arrive' }], loopFrom: 1 }]);
    // One way ends in 2, the other leads beyond the bounds.
    const { found, open } = await explore(
      graph(
        [
          [0, 1],
          [0, 2],
          [1, 3],
        ],
        is(0),
        is(9),
        { within: (s) => s < 3 },
      ),
    );
    expect(found).toMatchObject([{ code: 'LEADS_TO', loopFrom: 1 }]);
    expect(open).toEqual([]);
  });

  it('qualifies "never reached" with "within the bounds"', async () => {
    const { found } = await explore(graph([[0, 1]], is(1), is(1), { within: is(0) }));
    expect(found).toMatchObject([{ evidence: { why: 'no state within the bounds satisfies its premise' } }]);
  });
});

interface SmallGraph {
  readonly edges: readonly (readonly [number, number, string])[];
  readonly nodes: number;
  readonly goal: number;
  readonly within: (n: number) => boolean;
  /** Labels with strong fairness. */
  readonly strong: readonly string[];
  /** Whether a set has to hold the goal, and not to avoid it. */
  readonly lasts: boolean;
}

/**
 * Whether some set of states that can be reached from 0, without `goal` or with it, is strongly connected by its edges
 * and fair, if need be because a step `beyond` the bounds counts as one within the set.
 */
const starvable = ({ edges, nodes, goal, within, strong, lasts }: SmallGraph, beyond: boolean): boolean => {
  const real = edges.filter(([from, to]) => from !== to);
  const reach = (from: number, allowed: (n: number) => boolean): Set<number> => {
    const seen = new Set([from]);
    for (const n of seen) for (const [a, b] of real) if (a === n && allowed(b)) seen.add(b);
    return seen;
  };
  const reachable = reach(0, (n) => (lasts || n !== goal) && within(n));
  for (let set = 1; set < 2 ** nodes; set++) {
    const members = Array.from({ length: nodes }, (_, n) => n).filter((n) => (set >> n) & 1);
    const inside = (n: number): boolean => members.includes(n);
    if (!members.every((n) => reachable.has(n)) || inside(goal) !== lasts) continue;
    if (!members.every((n) => reach(n, inside).size === members.length)) continue;
    const fair = labels.every((label) => {
      const isOff = (n: number): boolean => !real.some(([a, , l]) => l === label && a === n);
      return (
        real.some(([a, b, l]) => l === label && inside(a) && (inside(b) || (beyond && !within(b)))) ||
        (strong.includes(label) ? members.every(isOff) : members.some(isOff))
      );
    });
    if (fair) return true;
  }
  return false;
};
