/**
 * What the loaded code of users can do to hide a write to a frozen state. Each finding makes steps run once more, on
 * views, and names the first file that caused it. The findings are part of executing a log.
 */

export interface UserCode {
  /** CommonJS that an ES module imports. It may be outside strict mode, or load a file that is. */
  readonly commonJs?: string | undefined;
  /** A library outside strict mode, however it was loaded. */
  readonly nonStrict?: string | undefined;
  /** A file that may catch the error of a write. */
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
    catches: known.catches ?? found.catches,
  };
};

/** For tests, which share a process. */
export const forgetUserCode = (): void => {
  known = {};
};
