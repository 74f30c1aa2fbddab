/** Bugs that show with wrong dates and reboots, and bugs of the background removal of expired keys. */
import { dateInsteadOfLeap, dateInsteadOfUptime } from '../../../../src/checks/plants/clocks.js';
import { host, type KvHunt, type KvPlant, protocol } from './places.js';

const wrongDates: KvHunt = { runs: 60, steps: 600, faults: ['date'], strengths: { date: 1 } };

/** Protocol and host extend TTLs by `factor` times a leap, under version 2 and under version 3. */
const shiftedBy = (factor: number) =>
  [protocol('ticks'), host('ttls')].flatMap((file) => [
    { file, find: 'add(endsAtMs, gapMs)', replace: `add(endsAtMs, ${factor} * gapMs)` },
    { file, find: ', pauseMs)', replace: `, ${factor} * pauseMs)` },
  ]);

export const clockPlants: readonly KvPlant[] = [
  {
    id: 'KZ1',
    title: 'a restarted host takes its downtime from a wrong date',
    seenIn: 'Ironkeel 0.1.0',
    planted: "the node's clock",
    checks: ['REF'],
    patches: [dateInsteadOfUptime],
    hunt: wrongDates,
  },
  {
    id: 'KZ2',
    title: 'a rebooted host takes its downtime from a wrong date',
    seenIn: 'Ironkeel 0.1.0',
    planted: "the node's clock",
    checks: ['REF'],
    patches: [dateInsteadOfLeap],
    hunt: wrongDates,
  },
  {
    id: 'KZ3',
    title: "the leap of a rebooted host's clock expires all of its keys",
    seenIn: 'no known case; a risk of leaps',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: shiftedBy(0),
    hunt: wrongDates,
  },
  {
    id: 'KZ4',
    title: 'expiry times move twice as far as the clock leaps, so TTLs never end',
    seenIn: 'no known case; a risk of leaps',
    planted: 'protocol and host',
    checks: ['LIVE', 'REF'],
    patches: shiftedBy(2),
    hunt: wrongDates,
  },
  {
    id: 'KZ5',
    title: 'an idle host never removes expired keys',
    seenIn: 'Ironkeel 0.1.0',
    planted: 'host',
    checks: ['LIVE'],
    patches: [{ file: host('host'), find: ', this.#ttls.wakeAtMs()', replace: '' }],
    simulatedOnly: true,
    hunt: { ...wrongDates, withoutChecks: ['conduct'] },
  },
];
