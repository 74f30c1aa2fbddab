/** Bugs injected into the model of the log's clock (`models/age.ts`), for the model checker. */
import type { ExplorationPlant, Patch } from '../../../../src/checks/plants/plant.js';

const patch = (find: string, replace: string): Patch => ({
  file: 'systems/ironrsm/checks/models/age.js',
  find,
  replace,
});

const bounds = { size: 1, bound: 3 };

export const agePlants: readonly ExplorationPlant[] = [
  {
    id: 'A1',
    title: 'a request is executed after its deadline',
    seenIn: 'an earlier version of IronRSM',
    patches: [patch('time < s.sent.until', 'true')],
    ...bounds,
  },
  {
    id: 'A2',
    title: "a new leader uses only its own estimate of the log's time",
    seenIn: 'folklore',
    patches: [patch('Math.max(...members.map((i) => s.ahead[i]))', 's.ahead[members[0]]')],
    ...bounds,
  },
  {
    id: 'A3',
    title: 'a replica adopts every timestamp, even a delayed one',
    seenIn: "an earlier design of the log's clock",
    patches: [patch('Math.max(s.ahead[replica], proposal.stamp - now)', 'proposal.stamp - now')],
    ...bounds,
  },
  {
    id: 'A4',
    title: 'the transit time of a promise is not counted',
    seenIn: "an earlier design of the log's clock",
    patches: [patch('Math.max(...members.map((i) => s.ahead[i]))', 'Math.max(...members.map((i) => s.ahead[i])) - 1')],
    ...bounds,
  },
  {
    id: 'A5',
    title: 'a restarted replica resumes from the last timestamp, and loses the time since',
    seenIn: 'folklore',
    patches: [
      patch("yield { tag: 'vote', replica };", "yield { tag: 'restart', replica }; yield { tag: 'vote', replica };"),
      patch(
        "case 'vote':",
        "case 'restart': return { ...s, ahead: s.ahead.with(action.replica, s.time - now) }; case 'vote':",
      ),
    ],
    ...bounds,
  },
];
