/**
 * Host code is also asked between its steps: how it is, what it counted, what a gateway may expect. A bug may throw
 * there as well, and no answer to a client rests on what is said there: so it costs a log line, as in a step.
 */

/** `question` as a function that never throws: it gives `otherwise` then. */
export type HostGuard = <A extends readonly unknown[], R>(
  question: (...args: A) => R,
  otherwise: R,
) => (...args: A) => R;

/** A guard that calls `onThrown` once for each question, with the stack of the first error. */
export const hostGuard =
  (onThrown: ((message: string) => void) | undefined): HostGuard =>
  (question, otherwise) => {
    let isTold = false;
    return (...args) => {
      try {
        return question(...args);
      } catch (error) {
        if (!isTold) onThrown?.(error instanceof Error ? (error.stack ?? error.message) : String(error));
        isTold = true;
        return otherwise;
      }
    };
  };
