/** What a replica remembers of its stored copies of builds. Both its host and its data directory use these types. */

/** The batches that a stored copy of a build executed: from `since` up to `until`, which is null while it goes on. */
export interface CopiedBatches {
  readonly since: number;
  readonly until: number | null;
}

/** Keeps a replica's latest `CopiedBatches`. `undefined` says that no result of a stored copy is left unverified. */
export interface CopiedRecord {
  recall(): CopiedBatches | undefined;
  /** The value is durable on return, and therefore before the step that computed the state. */
  remember(copied: CopiedBatches | undefined): void;
}
