/** The verdict on properties that a search could not decide. Exit code 0 would claim that they hold. */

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
