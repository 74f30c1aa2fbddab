/** Hosts that their judges pass in every run, and that are wrong all the same: in their conduct, or on a detour. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { headOf, runOptionsOf } from '../../../src/checks/counterexamples/plain-form.js';
import type { SimulatedSystem } from '../../../src/checks/simulator/simulated-system.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import type { SystemTypes } from '../../../src/refinement/system-types.js';
import * as inbound from '../../../src/replication/host/inbound-state.js';
import { ironkvSimulation } from '../../../systems/ironkv/checks/simulation/simulation.js';
import * as counters from '../../../systems/ironkv/host/counters.js';
import { LoadSample } from '../../../systems/ironkv/host/load-sample.js';
import { Members } from '../../../systems/ironkv/host/members.js';
import { Mover } from '../../../systems/ironkv/host/mover.js';
import { ironkv } from '../../../systems/ironkv/system.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import { ReplicaHost } from '../../../systems/ironrsm/host/host.js';
import { Learner } from '../../../systems/ironrsm/host/learner.js';
import { Successor } from '../../../systems/ironrsm/host/successor.js';

afterEach(() => vi.restoreAllMocks());

const run = { steps: 400, faults: [], nodes: 3, systemOptions: { handOvers: true } };

/** Code and rule of the first violation in 40 seeds. */
const firstIn = async <T extends SystemTypes>(system: SimulatedSystem<T>, from = 1): Promise<string> => {
  for (let seed = from; seed < from + 40; seed++) {
    const { found } = await simulate(system, { ...run, seed });
    if (found !== undefined) return `${found.code}: ${found.rule}`;
  }
  return 'nothing';
};

describe('the checker reports an IronRSM replica that', () => {
  const host = ReplicaHost.prototype;
  const { choose } = Successor.prototype;
  const worst = function (this: Successor, checkpoints: readonly number[]) {
    return choose.call(
      this,
      checkpoints.map((_, index) => index),
    );
  };
  it.each([
    [
      'reports too early that it has left',
      /^TOLD_WRONG.*removed members/,
      () => vi.spyOn(host, 'hasLeft', 'get').mockReturnValue(true),
    ],
    ['sleeps through its timers', /^POLICY_BROKEN.*next timer/, () => vi.spyOn(host, 'wakeAtMs').mockReturnValue(1e9)],
    [
      'never transfers leadership',
      /^POLICY_BROKEN.*a stopping leader/,
      () => vi.spyOn(host, 'handOver').mockReturnValue(true),
    ],
    [
      'sleeps with work left',
      /^POLICY_BROKEN.*work to do/,
      () => vi.spyOn(Learner.prototype, 'batchOf').mockReturnValue(undefined),
    ],
    ['accepts an inconsistent state', /^DETOUR_DIFFERS/, () => vi.spyOn(inbound, 'isConsistent').mockReturnValue(true)],
  ])('%s', async (_, words, plant) => {
    plant();
    expect(await firstIn(ironrsmSimulation)).toMatch(words);
  });

  it('transfers leadership to an arbitrary replica', async () => {
    vi.spyOn(Successor.prototype, 'choose').mockImplementation(worst);
    // Few runs offer a choice of successors. Seed 6 is the first that does.
    expect(await firstIn(ironrsmSimulation, 6)).toMatch(/^POLICY_BROKEN.*executed most/);
  });
});

describe('the checker reports an IronKV host that', () => {
  const none = counters.noCounts();
  it.each([
    [
      'never reports that it has left',
      /^TOLD_WRONG.*removed members/,
      () => vi.spyOn(Members.prototype, 'hasLeft', 'get').mockReturnValue(false),
    ],
    [
      'miscounts',
      /^TOLD_WRONG.*counts/,
      () => vi.spyOn(counters, 'noCounts').mockImplementation(() => ({ ...none, strangers: 1 })),
    ],
    ['reports no load', /^TOLD_WRONG.*load/, () => vi.spyOn(LoadSample.prototype, 'count').mockReturnValue()],
    [
      'does not wake for the next piece of a move',
      /^POLICY_BROKEN.*next piece/,
      () => vi.spyOn(Mover.prototype, 'wakeAtMs').mockReturnValue(Infinity),
    ],
    [
      'accepts horizons for nonexistent hosts',
      /^DETOUR_DIFFERS/,
      () => vi.spyOn(Members.prototype, 'isAsMany').mockReturnValue(true),
    ],
  ])('%s', async (_, words, plant) => {
    plant();
    // A differential test can find the same bug first, and would report it under its own code.
    const system = words.source.includes('DETOUR') ? ironkvSimulation : { ...ironkvSimulation, detours: undefined };
    expect(await firstIn(system)).toMatch(words);
  });
});

it('real IronKV nodes make the same queries to their hosts as simulated nodes', async () => {
  const { members, health } = await ironkv.definition();
  expect(members).toBe(ironkvSimulation.definition.members);
  expect(health).toEqual(ironkvSimulation.definition.health);
});

it('a counterexample records membership changes and leadership transfers', () => {
  const options = { ...run, seed: 1, systemOptions: { changes: true, handOvers: true } };
  expect(runOptionsOf(headOf('ironrsm', options, undefined).run)).toMatchObject({ right: options });
});
