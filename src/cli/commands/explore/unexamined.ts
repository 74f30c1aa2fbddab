/** The verdict on properties that a search could not decide. Exit code 0 would claim that they hold. */
import type { Exploration } from '../../../checks/explorer/exploration.js';
import { stopWords } from './flags.js';

/** Names the `properties`, and says what to do. It is `undefined` if there are none. */
export const unexaminedSentence = (properties: readonly string[] | undefined, remedy: string): string | undefined =>
  properties === undefined || properties.length === 0
    ? undefined
    : `only a complete search decides ${properties.map((name) => `"${name}"`).join(', ')}; ${remedy}, or pass --safety-only`;

/** The first line of a report without a violation, if the search left properties undecided. */
export const unexaminedLines = (properties: readonly string[] | undefined, remedy: string): readonly string[] => {
  const sentence = unexaminedSentence(properties, remedy);
  return sentence === undefined ? [] : [`INCONCLUSIVE: ${sentence}`];
};

type Search = Pick<Exploration, 'checked' | 'unexamined' | 'inconclusive' | 'stopped'> & {
  readonly reached?: Exploration['reached'];
  readonly open?: readonly { readonly rule: string }[];
};

const namesShownMax = 5;

const quotedNames = (names: readonly string[]): string => {
  const shown = names.slice(0, namesShownMax).map((name) => `"${name}"`);
  return `${shown.join(', ')}${names.length > shown.length ? ` and ${names.length - shown.length} more` : ''}`;
};

/** The first line of the report on a breadth-first search that has neither found a violation nor passed. */
export const inconclusiveLine = (search: Search, reason?: string): string => {
  const { checked = [], unexamined = [], reached = {}, open = [], inconclusive, stopped } = search;
  if (stopped === undefined) {
    const rules = open.map(({ rule }) => rule);
    return `INCONCLUSIVE: ${inconclusive ?? `the model's bounds leave ${quotedNames(rules)} undecided`}`;
  }
  // The safety properties come last, because the search has at least checked them in the states that it saw.
  const names = [
    ...new Set([...unexamined, ...Object.keys(reached).filter((goal) => reached[goal] === 0), ...checked]),
  ];
  const what = names.length === 0 ? 'had seen every state' : `could decide ${quotedNames(names)}`;
  return `INCONCLUSIVE: the search ended before it ${what}: ${reason ?? stopWords[stopped]}`;
};

/** The report's record of `--safety-only`. */
export const safetyOnlyLine = 'not checked: liveness properties (--safety-only)';

/** What random walks have left undecided: liveness, and the goals that none of them reached. */
export const undecidedByWalks = (
  {
    unexamined = [],
    reached,
  }: { readonly unexamined?: readonly string[] | undefined; readonly reached: Readonly<Record<string, number>> },
  safetyOnly: boolean,
): readonly string[] =>
  safetyOnly ? [] : [...unexamined, ...Object.keys(reached).filter((goal) => reached[goal] === 0)];
