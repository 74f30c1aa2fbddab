/** Every built-in module, by name. */

import { bags } from './bags.js';
import { collectionModules } from './community-collections.js';
import { graphModules } from './community-graphs.js';
import { inputModules } from './community-input.js';
import { otherModules } from './community-other.js';
import { sequencesExt } from './community-sequences.js';
import { coreModules } from './core.js';
import { livenessProofs } from './liveness-proofs.js';
import type { BuiltInModule } from './native.js';
import { sequences } from './sequences.js';
import { tlcModules } from './tlc.js';

/** The proof libraries define nothing here, but pass on the modules that they extend. */
const proofLibraries: Readonly<Record<string, readonly string[]>> = {
  TLAPS: [],
  NaturalsInduction: ['Integers'],
  WellFoundedInduction: ['Integers'],
  FunctionTheorems: ['Integers', 'Functions'],
  FiniteSetTheorems: ['Integers', 'FiniteSets', 'Functions', 'Sequences'],
  SequenceTheorems: ['Integers', 'Functions', 'Sequences'],
  BagsTheorems: ['Integers', 'Bags', 'FiniteSets'],
  FoldsTheorems: ['Folds'],
  FiniteSetsExtTheorems: ['FiniteSetsExt'],
  SequencesExtTheorems: ['Integers', 'Functions', 'Sequences', 'SequencesExt'],
};

/** A file cannot replace these modules. */
export const standardModules: ReadonlyMap<string, BuiltInModule> = new Map(
  Object.entries({ ...coreModules, ...tlcModules, Sequences: sequences, Bags: bags }),
);

/** A file beside the spec replaces one of these modules, and a spec may redefine their operators. */
export const optionalModules: ReadonlyMap<string, BuiltInModule> = new Map([
  ...Object.entries({
    ...collectionModules,
    ...otherModules,
    ...graphModules,
    ...inputModules,
    SequencesExt: sequencesExt,
    LivenessProofs: livenessProofs,
  }),
  ...Object.entries(proofLibraries).map(([name, extended]) => [name, { extends: extended }] as const),
]);
