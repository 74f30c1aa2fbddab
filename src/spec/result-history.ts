/** The digest of all that a service has computed, which replicas compare before they reply. */

/** The engines' first protocol version in which a service's results can wait until a majority has computed them. */
export const confirmedVersion = 7;

/** The same for an application over bytes. */
export const confirmedBytesVersion = 8;

/** The engines' first protocol version in which a position fails if no majority can compute it alike. */
export const verdictVersion = 9;

/** A part of a service's state, while the cluster confirms results. */
export interface ResultHistory {
  /** Covers the state at the start of the history, and every reply and change of state since. */
  readonly digest: number;
  /** The name of the last request, for operators. */
  readonly request: string;
}

/** A replica's history after `position` batches. */
export interface HistoryAt {
  readonly position: number;
  readonly history: ResultHistory | undefined;
}
