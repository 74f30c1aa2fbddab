/**
 * Guards calls into host code between steps: health, counters and hints for the gateway. The correctness of replies
 * does not depend on them, so an exception is only logged.
 */
import { stackOf } from '../spec/error-stack.js';

/** Wraps `question`, so that it returns `otherwise` instead of throwing. */
export type HostGuard = <A extends readonly unknown[], R>(
  question: (...args: A) => R,
  otherwise: R,
) => (...args: A) => R;

/** A guard that calls `onThrown` with the stack of each wrapped function's first error. */
export const hostGuard =
  (onThrown: ((message: string) => void) | undefined): HostGuard =>
  (question, otherwise) => {
    let isReported = false;
    return (...args) => {
      try {
        return question(...args);
      } catch (error) {
        if (!isReported) onThrown?.(stackOf(error) ?? JSON.stringify(String(error)));
        isReported = true;
        return otherwise;
      }
    };
  };
