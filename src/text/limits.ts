/** The limits on users' text files. docs/input-files.md lists them. */
import { TextError } from './text-error.js';

/** A kind of text file. */
export interface FileKind {
  /** Used in error messages, with its article: "a cluster configuration". */
  readonly name: string;
  readonly bytesMax: number;
  /**
   * Whether a file that is not valid UTF-8 is read as Latin-1. This suits files whose non-ASCII text is in comments. It
   * does not suit data, where a wrong guess would change values.
   */
  readonly allowsLatin1: boolean;
}

const KiB = 1024;
const MiB = 1024 * KiB;

/** The kinds of file that are read whole. Histories are read as a stream and have no size limit. */
export const fileKinds = {
  configuration: { name: 'a cluster configuration', bytesMax: MiB, allowsLatin1: true },
  scenario: { name: 'a scenario', bytesMax: 16 * MiB, allowsLatin1: true },
  tla: { name: 'a TLA+ module or configuration', bytesMax: 16 * MiB, allowsLatin1: true },
  key: { name: 'a key file', bytesMax: 4 * KiB, allowsLatin1: false },
  // Ironkeel writes each of these files from one string, and V8's longest string is just below this size.
  json: { name: 'a trace or counterexample', bytesMax: 512 * MiB, allowsLatin1: false },
} as const satisfies Readonly<Record<string, FileKind>>;

/** The deepest nesting of lists and maps, in every format. The readers are recursive, so they need a bound. */
export const depthMax = 256;

/** Throws a `TextError` if `depth` is beyond the limit. */
export const checkDepth = (depth: number, line: number): void => {
  if (depth > depthMax) throw new TextError(line, `lists and maps are nested more than ${depthMax} deep`);
};

/** A size limit in words, such as `4 KiB`. */
export const sizeText = (bytes: number): string => (bytes < MiB ? `${bytes / KiB} KiB` : `${bytes / MiB} MiB`);
