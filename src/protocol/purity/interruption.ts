/** A timeout of `node:vm` terminates a step without running its `finally` blocks, which undo the checks' changes. */
import { saveAmbient } from './ambient.js';
import { saveOptimization } from './call-stack.js';
import { saveOrigin } from './detached-errors.js';
import { watchInheritedObjects } from './inherited-objects.js';
import { setStepMode, stepMode } from './mode.js';

/**
 * Saves all that the checks change while a step runs. Call the returned function after a timeout. Calls may be nested,
 * also inside a step.
 */
export const savePurityState = (): (() => void) => {
  const mode = stepMode();
  const restoreAmbient = saveAmbient();
  const restoreOptimization = saveOptimization();
  const restoreOrigin = saveOrigin();
  const restoreInherited = watchInheritedObjects();
  // A run on views replaces these.
  const clone = structuredClone;
  const { isFrozen } = Object;
  const { prepareStackTrace, stackTraceLimit } = Error;
  return () => {
    setStepMode(mode);
    restoreAmbient();
    restoreOptimization();
    restoreOrigin();
    restoreInherited();
    globalThis.structuredClone = clone;
    Object.assign(Object, { isFrozen });
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  };
};
