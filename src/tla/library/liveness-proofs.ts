/** The module LivenessProofs. `By(claim, steps)` means `claim`, so the model checker can check a proved definition. */
import type { BuiltInModule } from './native.js';

export const livenessProofs: BuiltInModule = {
  text: `
By(claim, steps) == claim
Stage(condition, steps) == TRUE
Decreases(number) == TRUE
Shrinks(set) == TRUE`,
};
