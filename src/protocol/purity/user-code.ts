/**
 * What the loaded code of users can do to hide a write to a frozen state. Each finding makes steps run once more, on
 * views. It is a clause that names a file, such as `system.ts:12 has a catch`.
 * The findings are part of executing a log.
 */

export interface UserCode {
  /** CommonJS that an ES module imports, unless it and all that it requires are strict and catch nothing. */
  readonly commonJs?: string | undefined;
  /** A library outside strict mode, however it was loaded. */
  readonly nonStrict?: string | undefined;
  /** Code that may hide a write in another way, such as `Reflect.set`. Release 0.8.0 did not look for it. */
  readonly indirect?: string | undefined;
  /** Code that turns the error of a write into a rejected promise, which only a service survives. */
  readonly asynchronous?: string | undefined;
  /** Code that may catch the error of a write. */
  readonly catches?: string | undefined;
}

let known: UserCode = {};

/** The findings in all modules that this thread has loaded. */
export const userCode = (): UserCode => known;

/** Adds the findings in a module. */
export const noteUserCode = (found: UserCode): void => {
  known = {
    commonJs: known.commonJs ?? found.commonJs,
    nonStrict: known.nonStrict ?? found.nonStrict,
    indirect: known.indirect ?? found.indirect,
    asynchronous: known.asynchronous ?? found.asynchronous,
    catches: known.catches ?? found.catches,
  };
};

/** The sentence that tells a user why steps run once more; `undefined` if no file causes that. */
export const extraRunNotice = (): string | undefined => {
  const cause = known.commonJs ?? known.catches ?? known.nonStrict ?? known.indirect;
  return (
    cause &&
    `${cause}, which can hide a write to the state. Each checked step runs once more to find such writes (docs/write-a-protocol.md)`
  );
};

/** For tests, which share a process. */
export const forgetUserCode = (): void => {
  known = {};
};
