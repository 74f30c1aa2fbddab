/** Bugs injected into the bootstrap protocol for the model checker, each with the smallest bounds that expose it. */
import type { ExplorationPlant, Patch } from '../plants/plant.js';

const protocol = (find: string, replace: string): Patch => ({ file: 'src/node/bootstrap/protocol.js', find, replace });

/** The founder bootstraps as soon as a majority has answered, and records incarnation ID 0 for the rest. */
const majoritySuffices: readonly Patch[] = [
  protocol(
    'if (s.index !== 0 || !isUndecided(s) || all.includes(null)) return undefined;',
    `const here = all.filter((one) => one !== null);
    if (s.index !== 0 || !isUndecided(s) || 2 * (1 + here.length) <= s.heard.length) return undefined;`,
  ),
  protocol('const known = all;', 'const known = here;'),
  protocol('...known.map(({ life }) => life)]', '...all.map((one) => one?.life ?? 0)]'),
];

/** In the order of the rules that they break. */
export const bootstrapPlants: readonly ExplorationPlant[] = [
  {
    id: 'B1',
    title: 'the founder waits only for a majority, and admits any member that starts later',
    seenIn: 'folklore',
    patches: [
      ...majoritySuffices,
      protocol(
        'if (birth.lives[s.index] !== s.life &&',
        'if (birth.lives[s.index] !== 0 && birth.lives[s.index] !== s.life &&',
      ),
    ],
    ...{ size: 3, bound: 1 },
  },
  {
    id: 'B2',
    title: 'the founder waits only for a majority, and refuses any member that starts later',
    seenIn: 'folklore',
    patches: majoritySuffices,
    ...{ size: 3, bound: 0 },
  },
  {
    id: 'B3',
    title: 'the founder asks only once instead of twice',
    seenIn: 'folklore',
    patches: [protocol('if (!isSecond)', 'if (false)')],
    ...{ size: 3, bound: 2 },
  },
  {
    id: 'B4',
    title: 'late answers count: a member that gave the founder an empty answer keeps its old question',
    seenIn: 'folklore',
    patches: [
      protocol('const isNew = s.birth === null && i === 0 && m.question !== s.answered;', 'const isNew = false;'),
    ],
    ...{ size: 3, bound: 1 },
  },
  {
    id: 'B5',
    title: 'answers are accepted whatever their question number',
    seenIn: 'folklore',
    patches: [protocol('if (m.question !== s.question) return s;', '')],
    ...{ size: 3, bound: 1 },
  },
  {
    id: 'B6',
    title: 'a member that lost its state is admitted again',
    seenIn: 'folklore',
    patches: [protocol('if (birth.lives[s.index] !== s.life &&', 'if (false &&')],
    ...{ size: 2, bound: 1 },
  },
  {
    id: 'B7',
    title: 'a member starts without waiting for a quorum',
    seenIn: 'folklore',
    patches: [protocol('2 * here <= s.joined.length', 'false')],
    ...{ size: 2, bound: 0 },
  },
];
