/** Bugs in the start of a node: rejoin, version agreement and the durable clock. Only runs with reboots reach them. */
import type { RsmHunt, RsmPlant } from './places.js';

const entering = 'src/node/phases/entering.js';
const newcomer = 'src/node/bootstrap/joining-node.js';
const agreement = 'src/node/bootstrap/version-agreement.js';
const clock = 'src/node/durable-clock.js';

const huntWith = (...faults: readonly string[]): RsmHunt => ({
  runs: 40,
  steps: 400,
  nodes: 3,
  faults: ['reboot', ...faults],
  strengths: 1,
  systemOptions: { changes: false },
});

const common = { seenIn: 'none known', simulatedOnly: true };

export const lifecyclePlants: readonly RsmPlant[] = [
  {
    ...common,
    id: 'NL1',
    title: 'a replica that joins with an empty disk votes at once, as if it were a founder',
    planted: 'rejoin',
    checks: ['DUR'],
    patches: [{ file: entering, find: 'if (isNewIncarnation(taken) &&', replace: 'if (false &&' }],
    hunt: huntWith('forget'),
  },
  {
    ...common,
    id: 'NL2',
    title: 'a restarted replica waits for a running peer, so a cluster that reboots at once never returns',
    planted: 'rejoin',
    checks: ['LIVE'],
    patches: [
      { file: newcomer, find: '(this.#birth ?? this.#parts.birth)?.id', replace: 'this.#birth?.id' },
      { file: newcomer, find: 'birth !== null && time.nowMs() >= untilMs', replace: 'false' },
    ],
    hunt: huntWith(),
  },
  {
    ...common,
    id: 'NL3',
    title: 'a version counts as agreed before the other members have pinned their data directories',
    planted: 'version agreement',
    checks: ['INV'],
    patches: [{ file: agreement, find: 'other?.pinned ?? baseVersion', replace: 'other?.supported ?? baseVersion' }],
    hunt: huntWith(),
  },
  {
    ...common,
    id: 'NL4',
    title: 'a node ignores --hold-version',
    planted: 'version agreement',
    checks: ['INV'],
    patches: [{ file: 'src/node/node-versions.js', find: 'holdVersion ?? current', replace: 'current' }],
    hunt: huntWith(),
  },
  {
    ...common,
    id: 'NL5',
    title: "the clock's anchor is never stored, so every restart counts as a reboot",
    planted: 'the durable clock',
    checks: ['DUR'],
    patches: [{ file: clock, find: 'writeClockAnchor(disk, directory, life, anchor);', replace: '' }],
    hunt: huntWith('restart'),
  },
  {
    ...common,
    id: 'NL6',
    title: "a node's clock is its machine's uptime, which goes back at a reboot",
    planted: 'the durable clock',
    checks: ['DUR'],
    patches: [{ file: clock, find: 'machine.timeAt(nowMs)', replace: 'machine.timeAt(machine.read().uptimeMs)' }],
    hunt: huntWith(),
  },
];
