/** Selects the obligations that `--action` and `--conjunct` name. */
import type { TlaProofOptions } from './api.js';
import { Refusal } from './refusal.js';

/** The names under which an obligation can be selected: its own, and those of the definitions around it. */
export interface Selectable {
  readonly actions: readonly string[];
  readonly conjuncts: readonly string[];
}

const flags = [
  ['actions', 'action'],
  ['conjuncts', 'conjunct'],
] as const;

/** The test for a selected obligation. Throws a `Refusal` for a name that selects none of `all`. */
export const selectionOf = (all: readonly Selectable[], options: TlaProofOptions): ((one: Selectable) => boolean) => {
  const isSelected = (one: Selectable): boolean =>
    flags.every(([field]) => options[field]?.some((name) => one[field].includes(name)) ?? true);
  for (const [field, flag] of flags)
    for (const name of options[field] ?? []) {
      const known = [...new Set(all.map((one) => one[field][0]?.replace(/!\d+$/, '')))];
      if (!all.some((one) => one[field].includes(name)))
        throw new Refusal(
          `--${flag} names ${name}, but the proof has no such ${flag}; choose among ${known.join(', ')}`,
        );
    }
  if (all.length > 0 && !all.some(isSelected))
    throw new Refusal(
      'no obligation has both that action and that conjunct; the safety property belongs to the action Invariant',
    );
  return isSelected;
};
