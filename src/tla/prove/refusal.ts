/** How the prover declines a module. */
import type { Span } from '../syntax/source.js';

/** The module is outside the supported fragment. The encoder adds the place of the innermost expression. */
export class Refusal extends Error {
  span: Span | undefined;

  constructor(sentence: string, span?: Span) {
    super(sentence);
    this.span = span;
  }
}

/** A formula has outgrown a limit on work or size. */
export class TooLarge extends Refusal {
  constructor() {
    super('this formula is too large for the prover; split it, or simplify its definitions');
  }
}

/** Throws the `Refusal` for a construct. */
export const unsupported = (construct: string, advice = 'express it in another way'): never => {
  throw new Refusal(`the prover does not support ${construct}; ${advice}`);
};
