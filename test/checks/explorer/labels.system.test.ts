/** What people are shown of states and actions decides nothing. */

import { describe, expect, it } from 'vitest';
import { hostModel } from '../../../src/checks/explorer/host-model.js';
import {
  type ActionModel,
  always,
  alwaysStep,
  explore,
  leadsTo,
  type StateModel,
} from '../../../src/checks/explorer/index.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { lockSystem } from '../../lock/lock.js';

type Deliver = { readonly tag: 'deliver'; readonly to: number; readonly text?: string };

/** A message to 0 changes the state for ever, one to 1 is what is waited for. */
const deliveries = (
  actions: () => readonly Deliver[],
  parts: Partial<ActionModel<readonly [number, boolean], Deliver>> = {},
): ActionModel<readonly [number, boolean], Deliver> => ({
  name: 'deliveries',
  init: () => [[0, false]],
  actions,
  next: ([n, done], { to }) => {
    if (to === 0) return [1 - n, done];
    return done ? undefined : [n, true];
  },
  properties: [
    leadsTo(
      'it is delivered',
      () => true,
      ([, done]) => done,
    ),
  ],
  ...parts,
});

const both = (): readonly Deliver[] => [
  { tag: 'deliver', to: 0 },
  { tag: 'deliver', to: 1 },
];

const fail = (): never => {
  throw new Error('unspeakable');
};

describe('fairness', () => {
  it.each<[string, ReturnType<typeof deliveries>]>([
    ['as they are', deliveries(both)],
    ['by their tag', deliveries(both, { showAction: ({ tag }) => tag })],
    ['as an empty string', deliveries(both, { showAction: () => '' })],
    ['not at all', deliveries(both, { showAction: fail, show: fail, actionName: fail })],
  ])('distinguishes two actions that are shown %s', async (_, model) => {
    expect(await explore(model)).toMatchObject({ complete: true, found: [] });
  });

  it('identifies equal actions, however they were built or are printed', async () => {
    let made = 0;
    // Each time it is another object, with its fields in another order; 1 is never delivered.
    const again = (): readonly Deliver[] => [
      made++ % 2 === 0 ? { tag: 'deliver', to: 0, text: 'a' } : { text: 'a', to: 0, tag: 'deliver' },
    ];
    const { found } = await explore(deliveries(again, { showAction: () => `${made}` }));
    expect(found).toMatchObject([{ code: 'LEADS_TO', loopFrom: 0 }]);
    expect(found[0]?.trace).toHaveLength(3);
  });

  it('says in one sentence that actions cannot be distinguished', async () => {
    const odd = (): readonly Deliver[] => [{ tag: 'deliver', to: 0, ...{ when: new Date(0) } }];
    const { fault } = await explore(deliveries(odd));
    expect(fault?.sentence).toMatch(/^an action cannot be fingerprinted: .*type Date/);
  });
});

describe('a trace', () => {
  it('shows the step that breaks a rule, even if states represent equivalence classes', async () => {
    // Two counters up to 3, interchangeable, in one number.
    const model: StateModel<number, 'first' | 'second'> = {
      name: 'counters',
      init: () => [0],
      successors: (s, emit) => {
        if (s >> 2 < 3) emit('first', s + 4);
        if ((s & 3) < 3) emit('second', s + 1);
      },
      canonical: (s) => Math.min(s, ((s & 3) << 2) + (s >> 2)),
      properties: [alwaysStep('none is at 3 beside one at 1', (_before, _action, after) => ![7, 13].includes(after))],
    };
    for (const symmetry of [false, true]) {
      const [found] = (await explore(model, { symmetry })).found;
      expect(found?.trace).toHaveLength(5);
      expect(['7', '13']).toContain(found?.trace.at(-1)?.state);
    }
  });

  it('is reported with its violation, even if its states and actions cannot be printed', async () => {
    const never = always<readonly [number, boolean]>('never delivered', ([, done]) => !done);
    const { found } = await explore(deliveries(both, { properties: [never], show: fail, showAction: fail }));
    expect(found).toMatchObject([{ code: 'INVARIANT', rule: 'never delivered' }]);
    expect(found[0]?.trace.map(({ state }) => state)).toEqual(
      Array.from({ length: 2 }, () => 'that cannot be shown (Error: unspeakable)'),
    );
  });
});

describe('coverage', () => {
  it('counts the instances of an action together, by its name', async () => {
    const { actions } = await explore(deliveries(both, { actionName: ({ tag }) => tag.toUpperCase() }));
    expect(actions).toEqual([{ action: 'DELIVER', generated: 6, distinct: 3 }]);
  });
});

describe('host code', () => {
  it('takes distinct steps for distinct packets, even if both print alike', () => {
    const nodes = [1, 2].map((i) => endPoint(`10.0.0.${i}:7000`));
    const client = endPoint('10.0.1.1:9000');
    const model = hostModel({
      name: 'asked twice',
      definition: lockSystem,
      constants: { nodes, parameters: { holdMs: 0, resendMs: 0, receiveMax: 1 } },
      hosts: nodes,
      receiveMax: 1,
      stepsMax: 2,
      clientPackets: [0, 1].map((nonce) => ({
        source: client,
        target: nodes[1] as (typeof nodes)[0],
        message: { tag: 'statusRequest' as const, nonce },
      })),
      properties: [],
    });
    const steps: unknown[] = [];
    for (const state of model.init()) model.successors(state, (action) => steps.push(action));
    // Each host takes nothing, and the second one either question.
    expect(steps).toHaveLength(4);
    expect(new Set(steps.map((step) => JSON.stringify(step))).size).toBe(4);
  });
});
