import { describe, expect, it } from 'vitest';
import { faultNames, network, onSpec, simulate, stack, systemOf } from '../../src/index.js';
import { explored, firstFound, goodRuns, runOf } from '../transformers/runs.js';
import { cell, cellsWith, type VotingBug, votingWith } from './cells.js';

const stacked = (bug?: VotingBug, overwrites = false) => stack(votingWith(bug), cellsWith({ overwrites })).simulated();

describe('a stack', () => {
  it('blames the lower layer, by its monitor, when it breaks the spec of its object', async () => {
    expect(await firstFound(await stacked(undefined, true), [])).toMatchObject({
      rule: 'calls and returns are linearizable as a cell',
      evidence: { layer: 'cells' },
    });
  });

  it.each([
    ['hostSkipsId', { code: 'STATE_MISMATCH', evidence: { component: 'voting.nextCall' } }],
    ['hostCallsOtherCell', { code: 'SELF_NOT_SENT', evidence: { layer: 'voting' } }],
    ['hostThrows', { code: 'HOST_THREW', evidence: { message: expect.stringContaining('in the layer voting') } }],
  ] as const)('names the upper layer when its host has the bug %s', async (bug, violation) => {
    expect(await firstFound(await stacked(bug), [])).toMatchObject({ ...violation, stoppedBeforeRelease: true });
  });

  it('goes on with the protocols of both layers after a step of a host was refused', async () => {
    const result = await simulate(await stacked('hostSkipsId'), runOf(1, [], { understudies: true }));
    expect(result.found).toBeUndefined();
    expect(result.understudies).toBeGreaterThan(0);
  });
});

describe('a system on the spec of the object that it uses', () => {
  it('is simulated under all faults', async () => {
    const reached = await goodRuns(await onSpec(votingWith()).simulated(), 5, faultNames);
    expect(reached.answer).toBeGreaterThan(0);
  });

  it('meets results that its implementation never gives', async () => {
    await goodRuns(await stacked('unknownIsWon'), 3, []);
    expect(await firstFound(await onSpec(votingWith('unknownIsWon')).simulated(), [])).toMatchObject({
      rule: 'a round has one winner',
      evidence: { layer: 'voting' },
    });
  });

  it('is explored completely, although it retries without a bound', async () => {
    expect(await explored(votingWith(), 'voting', [2])).toMatchObject({ complete: true, found: [] });
    expect(await explored(votingWith(), 'voting', [2], network.flaky)).toMatchObject({ complete: true });
  });

  it('meets a spontaneous step of a part that no call has changed', async () => {
    const uses = {
      ...cell,
      init: 'empty',
      happens: (s) => (s === 'empty' ? ['forgetful'] : []),
      outcomes: (s, { value }) => [s === 'empty' ? [value, value] : [s, s === 'forgetful' ? value : s]],
    };
    const voting = systemOf({ ...votingWith().parts, uses });
    const { found } = await explored(voting, 'voting', [2]);
    expect(found[0]?.rule).toContain('a round has one winner');
    const simulated = await onSpec(voting).simulated();
    expect(await firstFound(simulated, [])).toMatchObject({ rule: 'a round has one winner' });
  });

  it('has a counterexample if it takes an unknown result for a win', async () => {
    const { found } = await explored(votingWith('unknownIsWon'), 'voting', [2]);
    expect(found[0]?.rule).toContain('a round has one winner');
  });
});
