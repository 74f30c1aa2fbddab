/** `handlers`, and what its systems use: boots, volatile state, randomness, redirects and a model of one's own. */
import { describe, expect, it } from 'vitest';
import { store } from '../../examples/handlers-store.js';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { systemOf } from '../../src/define/define-system.js';
import { handlers, reliable, seqNum } from '../../src/define/transformers/index.js';
import { schema } from '../../src/network/codec/schema.js';
import { async, busy } from '../../src/protocol/network.js';
import { E } from '../../src/spec/prelude.js';
import { sized } from '../campaign-size.js';
import { expectGood } from '../checks/explorer/good-exploration.js';
import { unshrunk } from '../refinement/broken-systems.js';
import { explored, firstFound, goodRuns, runOf } from './runs.js';

describe('a store of handlers', () => {
  it('is linearizable and live under all faults, and takes every action', async () => {
    const system = await store.simulated();
    const reached = await goodRuns(system, sized(5, 100), faultNames);
    for (const goal of system.goals) expect([goal, reached[goal]]).not.toEqual([goal, 0]);
  });

  it('keeps its invariant in a complete model with a reboot', async () => {
    expectGood(await explored(store, 'handlers-store', [2]));
  });

  it('passes the self-tests of the checks', async () => {
    expect(await (await store.simulation('host')).tryCanaries()).toMatchObject({ silent: [], untried: [] });
  });

  it('fails its own model if a client sees another result', async () => {
    const { clients } = store.parts;
    const stale = systemOf({
      ...store.parts,
      clients: (constants) => ({
        ...(clients?.(constants) as ReturnType<NonNullable<typeof clients>>),
        answer: (_, seqno, message) => (message.tag === 'output' && message.seqno === seqno ? null : undefined),
      }),
    });
    const found = await firstFound(await stale.simulated(), []);
    expect([found?.code, found?.evidence.model]).toEqual(['NOT_LINEARIZABLE', 'swap']);
  });
});

const messages = schema((S) =>
  S.sum('tag')({ ask: S.struct({ tag: S.literal('ask') }), vote: S.struct({ tag: S.literal('vote') }) }),
);

/** Both agents ask the first node for its one vote, again and again. */
const voting = (keepsVote: boolean) =>
  handlers({
    name: 'voting',
    nodes: [3, 3],
    parameters: { askMs: [20, 0, 100, 'between two requests, at most'] },
    messages,
    init: () => ({ votedFor: '', won: false }),
    reboot: (state) => (keepsVote ? state : { ...state, votedFor: '' }),
    onStart: (state, { me, nodes, setTimeout }) => {
      if (me !== nodes[0]) setTimeout(0);
      return state;
    },
    onTimeout: (state, { nodes, parameters: { askMs }, send, setTimeout, random }) => {
      for (const voter of nodes.slice(0, 1)) send(voter, { tag: 'ask' });
      setTimeout(random(askMs >> 1, askMs));
      return state;
    },
    onMessage: (state, { tag }, source, { send }) => {
      if (tag === 'vote') return { ...state, won: true };
      if (state.votedFor !== '') return undefined;
      send(source, { tag: 'vote' });
      return { ...state, votedFor: source };
    },
    invariants: {
      'one winner': (states) => ([...states.values()].filter(({ won }) => won).length > 1 ? {} : undefined),
    },
    simulation: { liveUnder: [] },
    explorations: {
      size: { what: 'nodes', min: 3, max: 3, default: 3 },
      model: (nodes) => ({ constants: { nodes, parameters: { askMs: 0 } } }),
    },
  });

describe('a vote that is volatile', () => {
  it('is given twice after a restart in the simulator, also under transformers', async () => {
    await goodRuns(await voting(true).simulated(), 2, ['restart'], { strengths: { restart: 1 } });
    await goodRuns(await voting(false).simulated(), 1, ['loss']);
    expect((await firstFound(await voting(false).simulated(), ['restart']))?.rule).toBe('one winner');
    expect((await firstFound(await seqNum(reliable(voting(false))).simulated(), ['restart']))?.rule).toBe('one winner');
  });

  it('leaves a counterexample that replays, with the reboot as a step', async () => {
    const { seed = 0 } = (await firstFound(await voting(false).simulated(), ['restart'])) ?? {};
    const counterexamples = await voting(false).counterexamples();
    const made = await counterexamples.make(runOf(seed, ['restart']), unshrunk);
    if (E.isLeft(made)) throw new Error(made.left);
    expect(JSON.stringify(made.right.counterexample.schedule)).toContain('boot');
    expect(await counterexamples.replay(made.right.counterexample)).toMatchObject({ right: { same: true } });
  });

  it('is given twice in the model checker, under the networks that have restarts', async () => {
    expectGood(await explored(voting(true), 'voting', [3]));
    expectGood(await explored(voting(false), 'voting', [3], async));
    expect((await explored(voting(false), 'voting', [3])).found[0]?.rule).toBe('one winner');
    expect((await explored(voting(false), 'voting', [3], busy)).found[0]?.rule).toBe('one winner');
  });

  it('is given twice in a scenario', async () => {
    const orders = ['cluster 3', 'deliver b -> a', 'reboot a', 'deliver c -> a', 'deliver'];
    const told = await voting(false).scenario(orders.map((order) => `> ${order}\n`).join(''));
    expect(told).toMatch(/a <- runtime boot: start\n(.*\n)*VIOLATION \(invariant\) .* one winner/);
  });
});

describe('random numbers', () => {
  it('are the same for the same seed, and differ between nodes and between runs', async () => {
    const system = await voting(true).simulated();
    const seedsIn = async (seed: number): Promise<readonly number[]> => {
      const seeds: number[] = [];
      const reached: typeof system.reached = ({ step, after }) => void (step.tag === 'start' && seeds.push(after.seed));
      await simulate({ ...system, reached }, runOf(seed, [], { steps: 20 }));
      return seeds;
    };
    const [first, again, other] = [await seedsIn(1), await seedsIn(1), await seedsIn(2)];
    expect(again).toEqual(first);
    expect(new Set([...first, ...other]).size).toBe(6);
  });
});
