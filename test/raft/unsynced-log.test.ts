/** The monitor's record of which packets may leave before their sync. */
import { beforeEach, expect, it } from 'vitest';
import { UnsyncedLog } from '../../systems/raft/refinement/unsynced-log.js';

const leading = { term: 2, role: 'leads', top: { from: 5, to: 5 }, commit: 5, matched: 0 };
const following = { ...leading, role: 'follows', matched: 5 };
const append = (prevIndex: number, count: number, commit = 5, term = 2) =>
  ({ term, prevIndex, entries: Array.from({ length: count }), commit }) as never;
const ack = (match: number, term = 2) => ({ term, match }) as never;

const steps = { step: 0, durableStep: 0 };
beforeEach(() => void Object.assign(steps, { step: 0, durableStep: 0 }));

const stepped = (log: UnsyncedLog, state: typeof leading) => {
  steps.step++;
  log.follow(state);
};
const sync = () => Object.assign(steps, { durableStep: steps.step });

it('releases the entries of a leader only once its election is on disk', () => {
  const log = new UnsyncedLog(steps, { ...following, term: 1 });
  stepped(log, leading);
  expect([log.releases(append(4, 1)), log.releases(append(4, 0))]).toEqual([false, false]);
  sync();
  stepped(log, { ...leading, top: { from: 5, to: 6 } });
  expect(log.releases(append(5, 1))).toBe(true);
});

it('releases only a heartbeat that the disk justifies while a configuration is not synced', () => {
  const log = new UnsyncedLog(steps, leading);
  stepped(log, { ...leading, top: { from: 6, to: 6 } });
  expect([append(5, 1), append(6, 0), append(5, 0)].map((m) => log.releases(m))).toEqual([false, false, true]);
  sync();
  expect(log.releases(append(5, 1))).toBe(true);
});

it('holds everything after the commit of an early entry that the disk lacks', () => {
  const log = new UnsyncedLog(steps, leading);
  const longer = { ...leading, top: { from: 5, to: 6 } };
  stepped(log, longer);
  expect([log.releases(append(5, 1)), log.hasCountedTooEarly]).toEqual([true, false]);
  stepped(log, { ...longer, commit: 6 });
  expect([log.releases(append(6, 0, 6)), log.hasCountedTooEarly]).toEqual([false, true]);
  sync();
  expect([log.releases(append(6, 0, 6)), log.hasCountedTooEarly]).toEqual([true, false]);
});

it('lets a lone voter answer for its synced entries, although it has committed a later one', () => {
  const log = new UnsyncedLog(steps, leading);
  stepped(log, { ...leading, top: { from: 5, to: 6 }, commit: 6 });
  expect([log.hasCountedTooEarly, log.releases(append(5, 1))]).toEqual([false, false]);
});

it('releases an acknowledgment only of what the disk has matched in that term', () => {
  const log = new UnsyncedLog(steps, following);
  stepped(log, { ...following, top: { from: 5, to: 6 }, matched: 6 });
  expect([log.hasMatched(ack(5)), log.hasMatched(ack(6))]).toEqual([true, false]);
  stepped(log, { ...following, term: 3, matched: 4 });
  expect(log.hasMatched(ack(4, 3))).toBe(false);
  sync();
  expect([log.hasMatched(ack(4, 3)), log.hasMatched(ack(5, 3))]).toEqual([true, false]);
});
