/** Puts lemmas before the prover, and reads what it says about them. */
import type { TlaProofCounterexample, TlaProofOptions, TlaProofResult } from '../api.js';
import { proveTla } from '../prove.js';
import { ifDefined } from './model/expressions.js';
import { Sample } from './model/sample.js';
import type { World } from './model/world.js';
import { edited, insertionIn } from './module-text.js';
import type { Lemma } from './search/lemma.js';
import type { Subject } from './subject.js';

/** A result of the prover. */
export interface Verdict {
  readonly proof: TlaProofResult;
  readonly lemmas: readonly Lemma[];
  /** The lemmas on which the proof has failed. There are none if it has failed only on given claims. */
  readonly suspects: readonly Lemma[];
}

/** A counterexample of the prover, for the evaluator. It lacks a state that has an infinite value. */
export interface Scene {
  readonly world: World;
  readonly before: Sample | undefined;
  readonly after: Sample | undefined;
}

export const proveLemmas = async (
  subject: Subject,
  lemmas: readonly Lemma[],
  more: Partial<TlaProofOptions>,
): Promise<Verdict> => {
  const { source, options, wording } = subject;
  const definitions = wording.definitionsOf(lemmas);
  const insertion = insertionIn(source, subject.linesOf(definitions));
  const proof = await proveTla(source.path, {
    ...options,
    ...more,
    text: edited(source.text, insertion),
    invariant: wording.invariantName,
  });
  const { counterexample, obligations, refusedAt } = proof;
  const failed = counterexample ? [counterexample] : obligations.filter(({ result }) => result === 'unknown');
  const names = failed.map(({ conjunct }) => conjunct.split('!')[0]);
  // The inserted text has a comment, and then one line for each definition.
  const firstLine =
    edited(source.text, insertion)
      .slice(0, insertion.start + 1)
      .split('\n').length + 1;
  const refused = refusedAt?.file === source.path ? definitions[refusedAt.line - firstLine] : undefined;
  return { proof, lemmas, suspects: (refused ?? definitions.find(({ name }) => names.includes(name)))?.lemmas ?? [] };
};

export const sceneOf = (subject: Subject, example: TlaProofCounterexample): Scene | undefined => {
  const { constants, before, after } = example;
  const texts = [constants, before ?? {}, after].flatMap((values) => Object.values(values));
  const numbers = (texts.join().match(/\b\d+\b/g) ?? []).map(Number);
  const world = ifDefined(() =>
    subject.worldOf({ constants, integersMax: example.integersMax ?? Math.max(3, ...numbers) }),
  );
  if (world === undefined || world.initial.length === 0) return undefined;
  const sampleOf = (values: Readonly<Record<string, string>>): Sample | undefined =>
    ifDefined(() => new Sample(world, world.stateOf(values)));
  return { world, before: before && sampleOf(before), after: sampleOf(after) };
};
