/** The monitor's record of which packets may leave before their sync. */
import { beforeEach, expect, it } from 'vitest';
import { UnsyncedLog } from '../../systems/raft/refinement/unsynced-log.js';

const leading = { term: 2, role: 'leads', top: { from: 5, to: 5 }, commit: 5, applied: 5, matched: 0 };
const following = { ...leading, role: 'follows', matched: 5 };
const append = (prevIndex: number, count: number, commit = 5, term = 2) =>
  ({ term, prevIndex, entries: Array.from({ length: count }), commit }) as never;
const ack = (match: number, term = 2) => ({ term, match }) as never;

const steps = { hostSteps: 0, step: 0, durableStep: 0 };
beforeEach(() => void Object.assign(steps, { step: 0, durableStep: 0 }));

const client = '10.0.0.9:7000' as never;
const stepped = (log: UnsyncedLog, state: typeof leading, ...messages: string[]) => {
  steps.step++;
  steps.hostSteps++;
  log.follow(state, messages.map((message) => ({ target: client, message })) as never);
};
const depends = (log: UnsyncedLog, message: string) => log.dependsOnUnsynced(client, () => message);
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

it('holds appends and replies after the commit of an entry that the disk lacks', () => {
  const log = new UnsyncedLog(steps, leading);
  const committed = { ...leading, top: { from: 5, to: 6 }, commit: 6, applied: 6 };
  stepped(log, committed, 'reply');
  expect([log.releases(append(6, 0, 6)), depends(log, 'reply')]).toEqual([false, true]);
  sync();
  stepped(log, committed, 'reply');
  expect([log.releases(append(6, 0, 6)), depends(log, 'reply')]).toEqual([true, false]);
});

it('tells the replies for synced entries from later ones of the same host step', () => {
  const log = new UnsyncedLog(steps, leading);
  const committed = { ...leading, top: { from: 5, to: 6 }, commit: 6 };
  stepped(log, committed, 'first');
  log.follow({ ...committed, applied: 6 }, [{ target: client, message: 'second' }] as never);
  expect([depends(log, 'first'), depends(log, 'second')]).toEqual([false, true]);
});

it('holds a reply for a synced entry that only an unsynced configuration has committed', () => {
  const log = new UnsyncedLog(steps, { ...leading, top: { from: 5, to: 6 } });
  stepped(log, { ...leading, top: { from: 7, to: 7 }, commit: 6, applied: 6 }, 'reply');
  expect(depends(log, 'reply')).toBe(true);
});

it('releases a reply once its entry and the configuration are synced, although the commit is not', () => {
  const log = new UnsyncedLog(steps, leading);
  const changed = { ...leading, top: { from: 7, to: 7 } };
  stepped(log, changed);
  sync();
  stepped(log, { ...changed, commit: 7, applied: 7 }, 'reply');
  expect(depends(log, 'reply')).toBe(false);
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
