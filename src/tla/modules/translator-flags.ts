/** The standard translator also takes options on its command line. Only the translation that it stored shows them. */
import type { AlgorithmOptions, AlgorithmText } from '../pluscal/syntax/find.js';
import { type Algorithm, labelsIn } from '../pluscal/syntax/tree.js';
import type { Span } from '../syntax/source.js';
import type { TranslatorFlags, Unit } from '../syntax/tree.js';

const textOf = ({ source, start, end }: Span): string => source.text.slice(start, end);

const wordsIn = (text: string): readonly string[] => text.replace(/\\\*.*|\(\*[\s\S]*?\*\)/g, '').match(/\w+/g) ?? [];

/** The words of each stored definition, by its name. */
type Definitions = ReadonlyMap<string, readonly string[]>;

const definitionsIn = (stored: readonly Unit[]): Definitions =>
  new Map(
    stored.flatMap((unit) =>
      unit.kind === 'definition' && unit.definition.kind !== 'recursive'
        ? [[unit.definition.name.text, wordsIn(textOf(unit.span))] as const]
        : [],
    ),
  );

const fairnessFlags = ({ isFair, processes }: Algorithm, definitions: Definitions): readonly string[] => {
  const spec = definitions.get('Spec') ?? [];
  const conditionOn = (action: string): string | undefined =>
    spec.slice(0, spec.lastIndexOf(action) + 1).findLast((word) => word === 'WF_vars' || word === 'SF_vars');
  const unfair = processes.filter(
    ({ ids, fairness, name }) => ids && fairness === 'unfair' && definitions.has(name.text),
  );
  // A flag applies to every process. If only some have a condition, the author has removed `fair` from those.
  const allHave = (condition: string): boolean =>
    unfair.length > 0 && unfair.every(({ name }) => conditionOn(name.text) === condition);
  // Likewise if another process is still written with `fair`.
  const isWritten = processes.some(({ fairness }) => fairness !== 'unfair');
  return [
    ...(!isFair && conditionOn('Next') !== undefined ? ['wfNext'] : []),
    ...(!isWritten && allHave('WF_vars') ? ['wf'] : []),
    ...(!isWritten && allHave('SF_vars') ? ['sf'] : []),
  ];
};

const hasAddedLabels = ({ processes, procedures }: Algorithm, words: readonly string[]): boolean => {
  const labels = [...processes, ...procedures].flatMap(({ body }) => labelsIn(body)).map(({ name }) => name.text);
  // An algorithm without processes and labels gets its labels without a flag.
  if (labels.length === 0 && processes.some(({ ids }) => ids === undefined)) return false;
  // If every process repeats one step, the translation has no `pc` and names no label.
  if (labels.length === 0 && !words.includes('pc')) return true;
  return words.some((word) => /^Lbl_\d+$/.test(word) && !labels.includes(word));
};

/** The options that the `stored` units have, and that neither the algorithm nor its `written` options explain. */
export const translatorFlags = (
  { translation }: AlgorithmText,
  algorithm: Algorithm,
  written: AlgorithmOptions,
  stored: readonly Unit[],
): TranslatorFlags => {
  const statesFairness = written.fairness !== 'unfair' || written.isNextFair || written.removesFairness;
  return {
    fairness: statesFairness ? [] : fairnessFlags(algorithm, definitionsIn(stored)),
    addsLabels: !written.addsLabels && hasAddedLabels(algorithm, wordsIn(textOf(translation))),
  };
};
