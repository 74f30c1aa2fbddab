/** The stored form of samples, which guard/samples.ts takes and compares. */

export type Sequence = readonly (readonly [line: string, digest: number])[];

/** The samples that were taken when the code had the requests `names`. */
export interface SampleSet {
  readonly names: readonly string[];
  readonly sequences: readonly Sequence[];
}

/** The fingerprint of one version. Each deployment that added requests has added a set. */
export interface Fingerprint {
  /** `null` if the initial state is not reproducible. */
  readonly initial: number | null;
  readonly sets: readonly SampleSet[];
}
