/** The limits on users' text files. docs/configuration.md lists them. */
import { TextError } from './text-error.js';

/** A kind of text file. */
export interface FileKind {
  /** Used in error messages, with its article: "a cluster configuration". */
  readonly name: string;
  readonly bytesMax: number;
}

const KiB = 1024;
const MiB = 1024 * KiB;

/** The kinds of file that are read whole. Histories are read as a stream and have no size limit. */
export const fileKinds = {
  configuration: { name: 'a cluster configuration', bytesMax: MiB },
  scenario: { name: 'a scenario', bytesMax: 16 * MiB },
  tla: { name: 'a TLA+ module or configuration', bytesMax: 16 * MiB },
  key: { name: 'a key file', bytesMax: 4 * KiB },
  // Ironkeel writes each of these files from one string, and V8's longest string is just below this size.
  json: { name: 'a trace or counterexample', bytesMax: 512 * MiB },
} as const satisfies Readonly<Record<string, FileKind>>;

/** The files that a TLA+ spec may read from a directory, without being given their names. */
export const dataExtensions: readonly string[] = '.json .ndjson .jsonl .csv .tsv .log .trace .txt'.split(' ');

/** The deepest nesting of lists and maps, in every format. The readers are recursive, so they need a bound. */
export const depthMax = 256;

/** Throws a `TextError` if `depth` is beyond the limit. */
export const checkDepth = (depth: number, line: number): void => {
  if (depth > depthMax) throw new TextError(line, `lists and maps are nested more than ${depthMax} deep`);
};

/** A size limit in words, such as `4 KiB`. */
export const sizeText = (bytes: number): string => (bytes < MiB ? `${bytes / KiB} KiB` : `${bytes / MiB} MiB`);
