/** The prover proves the generated claims that brute force finds true, and no others. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { proveTla } from '../../../src/tla/index.js';
import { sized } from '../../campaign-size.js';
import { directoryWith, moduleText } from '../specs.js';
import { Choices, firstSeed } from './choices.js';
import { drawModel, withFlickeringGuard } from './draw.js';
import { filesOf } from './files.js';
import { type Meaning, meaningOf } from './meaning.js';
import { among, mistakes, proofOf } from './proofs.js';

/** A proof lists its states, so its cost grows with their number. */
const statesMax = sized(6, 12);

const optionOf = { invariant: 'safety', step: 'refines', liveness: 'liveness' } as const;

const proofModule = ({ states }: Meaning, steps: string): string =>
  moduleText(
    'Proof',
    String.raw`EXTENDS Core, LivenessProofs
ASSUME P = {"a", "b"} /\ Yes = TRUE
Inv == x \in 0..2 /\ y \in 0..2 /\ f \in [P -> 0..1] /\ g = 0 /\ ${among(states)}
Claim == By(Goal, ${steps})`,
  );

/** Goes through the seeds until enough models have a claim of this kind and truth, and a proof under `understood`. */
const expectResults = async (
  claim: keyof typeof optionOf,
  expected: string,
  understood = (meaning: Meaning): Meaning => meaning,
): Promise<void> => {
  let left = sized(1, 6) * (claim === 'liveness' && expected === 'proved' ? 3 : 1);
  for (let seed = firstSeed; left > 0; seed++) {
    const random = new Choices(seed);
    const drawn = drawModel(random, 'prover');
    const model = random.chance(0.3) ? withFlickeringGuard(drawn) : drawn;
    const meaning = model.claim === claim ? meaningOf(model, statesMax) : undefined;
    if (meaning?.propertyHolds !== (expected === 'proved') || meaning.states.length === meaning.initial.length)
      continue;
    const order = random.oneOf('stages', 'Decreases', 'Shrinks');
    const steps = claim === 'liveness' ? proofOf(model.property, understood(meaning), order) : 'TRUE';
    if (steps === undefined) continue;
    const files = filesOf(model, random, 'prover');
    const proof = proofModule(meaning, steps);
    const path = join(directoryWith({ ...files, 'Proof.tla': proof }), 'Proof.tla');
    const { result, reason } = await proveTla(path, { invariant: 'Inv', [optionOf[claim]]: 'Claim' });
    expect.soft(result, `seed ${seed}: ${reason}\n${files['Core.tla']}\n${proof}`).toBe(expected);
    left--;
  }
};

it.each(['invariant', 'step', 'liveness'] as const)('proves true %s claims', (claim) => expectResults(claim, 'proved'));

it.each(['invariant', 'step'] as const)('refutes false %s claims', (claim) => expectResults(claim, 'counterexample'));

it.each(Object.entries(mistakes))('accepts no proof which supposes that %s', (_, mistake) =>
  expectResults(
    'liveness',
    mistake === mistakes['WF in the spec justifies SF'] ? 'refused' : 'counterexample',
    mistake,
  ),
);
