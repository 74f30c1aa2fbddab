/** A pass says which declarations the search never exercised. */
import { expect, it } from 'vitest';
import { searchEpisodes } from '../../../src/checks/episodes/search.js';
import { verdictOf } from '../../../src/cli/commands/check/verdict.js';
import { livenessGaps, neverChecked, unexercised } from '../../../src/cli/commands/check/warnings.js';
import { greeter } from '../../checks/episodes/timed-systems.js';

const clocks = { driftMax: 0.01 };

it.each([
  ['nothing', greeter(100, { clocks, timedInvariants: { late: (_, { realMs }) => realMs >= 0 } }), []],
  ['clocks that no property reads', greeter(100, { clocks }), [/"clocks".*timedInvariants/]],
  ['clocks without a deadline', greeter(undefined, { clocks, liveUnder: ['async'] }), [/"clocks".*no state held one/]],
  ['a goal that is never false', greeter(100, { eventually: { empty: () => true } }), [/"eventually".*never false/]],
  ['a goal without a network', greeter(100, { liveUnder: [] }), [/"eventually".*liveUnder/]],
])('a check warns of %s', async (_, typed, expected) => {
  const system = await typed.simulated();
  const { counts } = searchEpisodes(system, { seed: 1, stepMsMax: 120_000, goesOn: ({ behaviors }) => behaviors < 60 });
  const sentences = [...unexercised(system, counts), ...neverChecked(system)];
  expect(sentences).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});

it('the warnings of a skipped search follow the verdict', async () => {
  const warnings = unexercised(await greeter(100, { clocks }).simulated());
  const verdict = verdictOf('greeter', [{ name: 'simulator', extent: '', checked: ['invariants'], fields: {} }], [], {
    warnings,
    doubts: [],
  });
  expect(verdict).toMatchObject({ exitCode: 0, fields: { warnings } });
  expect(verdict.lines.slice(1, 3)).toEqual(Array(2).fill(expect.stringMatching(/^warning: .*did not run/)));
});

it('a goal is not covered with a stopped node, unless liveUnder allows a crash', async () => {
  const gapsOf = async (parts: object) => livenessGaps(await greeter(100, parts).simulated());
  expect(await gapsOf({})).toEqual([expect.stringContaining('while a node stays down')]);
  expect(await gapsOf({ liveUnder: ['crash'] })).toEqual([]);
  expect(await gapsOf({ eventually: undefined })).toEqual([]);
});
