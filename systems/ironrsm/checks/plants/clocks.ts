/** Bugs that show with wrong dates and reboots, and bugs of ticks. */
import { dateInsteadOfLeap, pauseInsteadOfLeap } from '../../../../src/checks/plants/clocks.js';
import { host, library, type RsmHunt, type RsmPlant } from './places.js';

const wrongDates: RsmHunt = {
  runs: 60,
  steps: 600,
  nodes: 3,
  faults: ['date'],
  strengths: { date: 1 },
  systemOptions: { app: 'kv', changes: false },
};

/**
 * Settings in which delayed requests arrive after their clients gave up. There is only one replica, so no peer can
 * correct a clock that has lost time.
 */
export const impatientClients: RsmHunt = {
  runs: 100,
  steps: 1500,
  nodes: 1,
  faults: ['date', 'delay'],
  strengths: { date: 0.5, delay: 5 },
  systemOptions: { app: 'counter', changes: false, impatientShare: 1, wellBehaved: true, sessions: 4, users: 1 },
  parameters: { sessionsMax: 64, sessionShare: 64 },
};

export const clockPlants: readonly RsmPlant[] = [
  {
    id: 'LZ1',
    title: "the leap of a rebooted replica's clock counts toward TTLs",
    seenIn: 'no known case; a risk of leaps',
    planted: 'spec, protocol and host, which share the threshold',
    checks: ['REF'],
    patches: [
      {
        file: library('shared/requests'),
        find: 'batchGapMsMax = 60_000',
        replace: 'batchGapMsMax = Infinity',
      },
      { file: library('shared/measured-time'), find: 'elapsedMs < clockLeapMsMin', replace: 'true' },
    ],
    hunt: wrongDates,
  },
  {
    id: 'LZ2',
    title: 'the clock pauses across a reboot, so a request executes after its client gave up',
    seenIn: 'no known case; a risk of pausing TTLs',
    planted: "the node's clock",
    checks: ['LIN'],
    patches: [pauseInsteadOfLeap],
    hunt: impatientClients,
  },
  {
    id: 'LZ3',
    title: 'a rebooted replica trusts a date that is behind, so a request executes after its client gave up',
    seenIn: 'Ironkeel 0.1.0',
    planted: "the node's clock",
    checks: ['LIN'],
    patches: [dateInsteadOfLeap],
    hunt: impatientClients,
  },
  {
    id: 'LZ4',
    title: 'an idle cluster never removes expired keys',
    seenIn: 'Ironkeel 0.1.0',
    planted: 'host',
    checks: ['LIVE'],
    patches: [
      { file: host('host'), find: 'if (!this.#ticker.poll())', replace: 'if (true)' },
      { file: host('host'), find: 'Math.min(heartbeatMs, this.#ticker.dueMs)', replace: 'heartbeatMs' },
    ],
    simulatedOnly: true,
    hunt: wrongDates,
  },
];
