/** Skips proofs, which the model checker does not need. */
import type { Cursor } from './cursor.js';
import { startsDefinition } from './definitions.js';
import { afterBrackets } from './grammar.js';

const unitKeywords =
  `---- ==== ASSUME ASSUMPTION AXIOM CONSTANT CONSTANTS COROLLARY HIDE INSTANCE LEMMA LOCAL PROPOSITION
  RECURSIVE THEOREM USE VARIABLE VARIABLES`.split(/\s+/);

/** Skips the facts and definitions that follow BY, USE or HIDE, up to the next unit of the module. */
export const skipFacts = (cursor: Cursor): void => {
  while (cursor.peek().kind !== 'end' && !unitKeywords.some((word) => cursor.is(word)) && !startsDefinition(cursor))
    cursor.position += afterBrackets(cursor, 0);
};

/** Skips `ASSUME ... PROVE`, up to the expression that is proved. */
export const skipHypotheses = (cursor: Cursor): void => {
  let depth = 0;
  do {
    if (cursor.peek().kind === 'end' || cursor.is('====')) throw cursor.unexpected('"PROVE"');
    depth += Number(cursor.is('ASSUME')) - Number(cursor.is('PROVE'));
    cursor.next();
  } while (depth > 0);
};

const levelOf = (step: string): string => step.slice(1, step.indexOf('>'));

/** Skips the steps of a structured proof, up to and including its own QED. */
const skipSteps = (cursor: Cursor): void => {
  const level = levelOf(cursor.peek().text);
  // Steps without a level number: each `<+>` opens a proof, and the QED of a `<*>` closes one.
  let unnumbered = level === '*' ? 1 : 0;
  for (;;) {
    if (cursor.peek().kind === 'end' || cursor.is('====')) throw cursor.unexpected(`the step <${level}> QED`);
    const token = cursor.next();
    if (token.kind !== 'step') continue;
    const own = levelOf(token.text);
    if (own === '+') unnumbered++;
    if (!cursor.accept('QED')) continue;
    if (/\d/.test(own) ? own === level : --unnumbered <= 0) return;
  }
};

/** Skips the proof at the cursor, if there is one. */
export const skipProof = (cursor: Cursor): void => {
  cursor.accept('PROOF');
  while (cursor.peek().kind === 'step') {
    skipSteps(cursor);
    cursor.accept('PROOF');
  }
  if (cursor.accept('BY')) skipFacts(cursor);
  else if (!cursor.accept('OBVIOUS')) cursor.accept('OMITTED');
};
