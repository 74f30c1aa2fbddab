/** Lets a long-running command report the end of its startup, which is when the launcher saves the code cache. */

let listener: (() => void) | undefined;

/** Sets the function that `reportStarted` calls. */
export const onStarted = (call: () => void): void => {
  listener = call;
};

/** Call this before changing a V8 flag: the next process would reject a cache that was saved under other flags. */
export const reportStarted = (): void => listener?.();
