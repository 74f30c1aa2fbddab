/** How replicas consult a majority's clocks, so that no request executes late (README.md, "Deadlines"). */
import { add } from '../../../src/protocol/index.js';
import { clockAfter, clockAt, indexOf, quorumOf } from '../../../src/replication/protocol/index.js';
import { stampOf, versionOf } from '../../../src/replication/shared/index.js';
import { type ClockMessage, type ClockReport, type Clocks, deadlinesVersion, rotates } from '../shared.js';
import type { Replica } from './state.js';

/** Whether the replica has executed the switch to the version with deadlines. */
export const keepsDeadlines = ({ executor }: Replica): boolean =>
  versionOf(executor.machine.membership) >= deadlinesVersion;

const clocksOf = ({ control }: Replica): Clocks =>
  control.clocks ?? {
    reports: control.peers.map(() => ({ time: 0, queued: 0, position: 0 })),
    covered: 0,
    askedQueued: 0,
    askedTime: 0,
  };

/** Changes nothing before the switch, so that the state keeps its earlier form. */
export const withClocks = (s: Replica, change: Partial<Clocks>): Replica =>
  keepsDeadlines(s) ? { ...s, control: { ...s.control, clocks: { ...clocksOf(s), ...change } } } : s;

const raised = (s: Replica, time: number, nowMs: number): Replica => ({
  ...s,
  control: { ...s.control, clock: clockAfter(s.control.clock, time, nowMs) },
});

/** The highest value that a majority has reported. The replica's own clock needs no report. */
const ofMajority = (s: Replica, field: keyof ClockReport): number =>
  clocksOf(s)
    .reports.map((report, i) => (i === indexOf(s) ? Infinity : report[field]))
    .sort((a, b) => b - a)[quorumOf(s) - 1] as number;

/** Raises the report of the replica `sender`. */
export const reported = (s: Replica, sender: number, time: number, queued = 0, position = 0): Replica => {
  const { reports } = clocksOf(s);
  const last = reports[sender] as ClockReport;
  const report = {
    time: Math.max(last.time, time),
    queued: Math.max(last.queued, queued),
    position: Math.max(last.position, position),
  };
  return withClocks(s, { reports: reports.with(sender, report) });
};

/** Takes a clock message of the replica `sender`. */
export const clockReceived = (before: Replica, sender: number, m: ClockMessage, nowMs: number): Replica => {
  const s = raised(before, m.time, nowMs);
  if (m.tag === 'clockRequest') return reported(s, sender, m.time);
  const { covered, reports } = clocksOf(s);
  // Adding the round trip pushes the log's time ahead, so it is done only if the next write gains from it.
  const isUseful =
    m.position >= s.control.next && m.position > Math.max(covered, (reports[sender] as ClockReport).position);
  if (!isUseful) return reported(s, sender, m.time, m.queued);
  const ahead = raised(s, add(m.time, Math.max(0, nowMs - m.sentMs)), nowMs);
  const state = reported(ahead, sender, m.time, m.queued, m.position);
  return withClocks(state, { covered: Math.max(covered, ofMajority(state, 'position')) });
};

/** The replica's own batch has won position `opn`, so its own clock gave that position its time. */
export const ownBatchWon = (s: Replica, opn: number): Replica =>
  opn === s.control.clocks?.covered ? withClocks(s, { covered: opn + 1 }) : s;

/**
 * How many queued requests may be written to `opn`. If a replica with a slow clock wrote a new request, an older one
 * whose client had already given up could still execute behind it.
 */
export const clearedCount = (s: Replica, opn: number): number =>
  !keepsDeadlines(s) || opn === clocksOf(s).covered
    ? s.queued.size
    : Math.min(s.queued.size, Math.max(0, ofMajority(s, 'queued') - s.queue.first));

/** Clients compute deadlines from the time in a reply, so every majority must know that time first. */
export const mayExecute = (s: Replica, batch: Uint8Array): boolean =>
  !keepsDeadlines(s) || stampOf(batch) <= ofMajority(s, 'time');

/** Whether requests or the next batch wait for clocks that the replica has not asked for. */
export const awaitsClocks = (s: Replica): boolean => {
  if (!keepsDeadlines(s)) return false;
  const { askedQueued, askedTime } = clocksOf(s);
  const cleared = ofMajority(s, 'queued');
  if (s.queued.size > 0 && askedQueued <= cleared && cleared < s.queue.next) return true;
  const batch = s.slots.get(s.executor.opsComplete)?.batch;
  return batch !== undefined && stampOf(batch) > askedTime && !mayExecute(s, batch);
};

/** The replica after it has asked for the others' clocks, and its request. */
export const clocksAsked = (before: Replica, nowMs: number): readonly [Replica, ClockMessage] => {
  const { machine, opsComplete } = before.executor;
  const s = raised(before, machine.time, nowMs);
  const [time, queued] = [clockAt(s.control.clock, nowMs), s.queue.next];
  const position = rotates(s.constants.configuration.parameters) ? 0 : opsComplete;
  return [
    withClocks(s, { askedQueued: queued, askedTime: time }),
    { tag: 'clockRequest', time, queued, position, sentMs: nowMs },
  ];
};
