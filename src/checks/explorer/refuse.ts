/** Options that do not fit a model are refused before anything is explored. */
import { writeDot } from './dot.js';
import { type ExploreOptions, ExploreRefusal } from './exploration.js';
import type { ActionValue, StateModel } from './model.js';

/** Throws `ExploreRefusal` if `options` cannot be used with `model`. */
export const refuseMisfits = <S, A extends ActionValue>(model: StateModel<S, A>, options: ExploreOptions): void => {
  const names = model.properties.map(({ name }) => name);
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined)
    throw new ExploreRefusal(`Two properties of ${model.name} are named "${twice}": give each a unique name.`);
  if (options.dot !== undefined) writeDot(options.dot, '', 'a');
  if (options.symmetry !== true) return;
  if (model.canonical === undefined)
    throw new ExploreRefusal(`The model ${model.name} declares no symmetry: explore it without symmetry reduction.`);
  const leadsTo = model.properties.find(({ kind }) => kind === 'leadsTo') ?? model.temporal?.properties[0];
  // Merging symmetric states loses the action instances that fairness depends on.
  if (leadsTo !== undefined)
    throw new ExploreRefusal(
      `Symmetry reduction cannot be used with the leads-to property "${leadsTo.name}": explore ${model.name} without it.`,
    );
};
