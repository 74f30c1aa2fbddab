/** Exactly-once on all states of a small model: the bounded sessions against the ghost of everything executed. */
import { describe, expect, it } from 'vitest';
import { explore } from '../../src/checks/explorer/index.js';
import { exactlyOnce, type Rule, sessionsModel } from '../../systems/ironrsm/checks/models/sessions.js';
import { campaignOnly } from '../campaign-size.js';

const found = async (rule: Rule, sessions = 2, seqnos = 2, told?: (high: number) => number) => {
  const { found: violations } = await explore(sessionsModel(sessions, seqnos, rule, told));
  return violations[0]?.rule;
};

const twice = 'no seqno of a session is executed twice';

describe('sessions', () => {
  it.each([[1, 3], ...campaignOnly<number[]>([2, 2])])(
    'execute once in every state of %i sessions with %i seqnos',
    async (sessions, seqnos) => {
      const result = await explore(sessionsModel(sessions, seqnos));
      expect(result).toMatchObject({ complete: true, found: [], fault: undefined });
      const happened = result.actions.filter(({ generated }) => generated > 0).map(({ action }) => action);
      expect(happened).toEqual(
        expect.arrayContaining([
          ...['answerAgain', 'execute', 'ignore', 'refuseReused', 'tellEnded'],
          ...['end', 'giveUp', 'hearOfEnd', 'learn'],
        ]),
      );
    },
  );

  it('execute twice without the check for executed seqnos', async () => {
    expect(await found((s, r, w) => (exactlyOnce(s, r, w) === 'answerAgain' ? 'execute' : exactlyOnce(s, r, w)))).toBe(
      twice,
    );
  });

  it('execute twice if a reused seqno is executed', async () => {
    expect(await found((s, r, w) => (exactlyOnce(s, r, w) === 'refuseReused' ? 'execute' : exactlyOnce(s, r, w)))).toBe(
      twice,
    );
  });

  it('execute twice without the floor check', async () => {
    expect(
      await found((s, r, w) => (s === undefined ? 'tellEnded' : exactlyOnce({ ...s, floor: 1 }, r, w + s.floor))),
    ).toBe(twice);
  });

  it('exceed their window without the window check', async () => {
    const rule: Rule = (s, r) => exactlyOnce(s, r, Infinity);
    expect(await found(rule, 1, 3)).toBe('session state is bounded by the window and the session limit');
  });

  it('execute after their end without the check for a live session', async () => {
    expect(await found((s, r, w) => exactlyOnce(s ?? { id: r.session, floor: 1, high: 0, done: [] }, r, w))).toBe(
      'a session that ended executes nothing',
    );
  });

  it('answer wrongly if a reused seqno gets the reply of the other value', async () => {
    expect(
      await found((s, r, w) => (exactlyOnce(s, r, w) === 'refuseReused' ? 'answerAgain' : exactlyOnce(s, r, w))),
    ).toMatch(/^a request is answered with the result of its one execution/);
  });

  it.each([
    ['one too low', (high: number) => high - 1],
    ['always reported as 0', () => 0],
  ])("re-execute an operation in the next session if an ended session's highest seqno is %s", async (_, told) => {
    expect(await found(exactlyOnce, 2, 2, told)).toBe('no operation is executed twice, even across sessions');
  });
});
