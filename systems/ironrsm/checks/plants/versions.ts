/** Bugs of key versions, and of the switch to the protocol version that has them. */
import { defaults, library, type RsmPlant } from './places.js';

const application = 'src/replication/shared/applications/kv.js';

const shared = 'the key-value application, which host and judge share';

export const versionPlants: readonly RsmPlant[] = [
  {
    id: 'RW1',
    title: 'a write keeps the version of its key',
    seenIn: "Ironkeel's earlier WATCH, which compared values",
    planted: shared,
    checks: ['LIN'],
    patches: [
      {
        file: application,
        find: 'state.swept, withoutVersion(state.watched, key),',
        replace: 'state.swept, state.watched,',
      },
      {
        file: application,
        find: 'if (isChange(command.right, made.outcome))',
        replace: 'if (Object.is(made.value, value) && isChange(command.right, made.outcome))',
      },
      { file: application, find: 'swept, withoutVersion(watched, key),', replace: 'swept, watched,' },
    ],
    hunt: defaults,
  },
  {
    id: 'RW2',
    title: 'a replica switches to a new protocol version outside the log',
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: library('host/service-host'),
        find: '? { ...message } :',
        replace: '? void (this.members.current = { ...this.members.current, version: message.version }) :',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'RW3',
    title: 'a change of the members returns the cluster to protocol version 1',
    seenIn: 'no known case; a risk of rebuilding a record field by field',
    planted: 'host',
    checks: ['RC'],
    patches: [
      { file: library('host/members'), find: 'this.current = { ...this.#current,', replace: 'this.current = {' },
    ],
    hunt: defaults,
  },
];
