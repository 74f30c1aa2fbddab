/** What a node reads of a service's replica in order to confirm its results (docs/adr/0064-confirmed-results.md). */
import type { EndPoint } from '../spec/endpoint.js';
import type { HistoryAt } from '../spec/result-history.js';

/** One incarnation of a replica. */
export interface Voter {
  readonly address: EndPoint;
  readonly life: number;
}

/** What a replica keeps in order to go back to its last confirmed state. */
export interface TrailView {
  /** No rollback will reach this position or an earlier one. */
  readonly decided: number;
  /** The position that the last rollback has failed, and the one after that rollback. Both are 0 before the first. */
  readonly failedAt: number;
  readonly rolledBackAt: number;
  /** The replica has promised to report no result at or after any of these positions. */
  readonly abstentions: readonly number[];
  /** The position of the oldest state that it keeps; `undefined` if it keeps none. */
  readonly start: number | undefined;
  /** Its histories from `start` on. */
  readonly histories: () => readonly HistoryAt[];
}

/** The inputs with which a node ends a dispute. */
export interface VerdictInputs<M> {
  /** No rollback will reach `position`, so the replica may shorten its trail. */
  readonly release: (position: number) => M;
  readonly abstain: (position: number) => M;
  /** Fails `position`, if the request executes after exactly `opn` batches. `digest` is the history before it. */
  readonly rollBack: (rollback: { readonly opn: number; readonly position: number; readonly digest: number }) => M;
}

/** A replica after its last step. */
export interface Executed extends HistoryAt {
  readonly life: number;
  readonly membership: {
    readonly configuration: number;
    /** The first position of the configuration. */
    readonly since?: number;
    readonly members: readonly Voter[];
    readonly awaited: { readonly address: EndPoint } | null;
    readonly former: readonly { readonly address: EndPoint }[];
    readonly version?: number;
  };
  /** The voters of an engine whose configurations take effect before they are executed. */
  readonly voters: readonly Voter[];
  /** Whether the log holds a leader's effects. A history is then left over from an earlier protocol version. */
  readonly logsEffects?: boolean | undefined;
  /** Whether the next batch is known. */
  readonly hasDecided: boolean;
  /** Whether the cluster has executed no request yet. */
  readonly isNew: boolean;
  /** Absent unless the system and its active protocol version can fail a position. */
  readonly trail?: TrailView | undefined;
}

/** A message that must wait while a replica's history is in doubt. */
export type Guarded =
  | { readonly asks: 'result' }
  | { readonly asks: 'state'; readonly position: number }
  | { readonly asks: 'change'; readonly removes: EndPoint | null }
  | { readonly asks: 'failure'; readonly position: number }
  /** The sender, which has executed up to `position`, claims its share of the log's further positions. */
  | { readonly asks: 'turn'; readonly position: number }
  | { readonly asks: 'vote'; readonly life: number };

/** A node's settings for the confirmation of results. */
export interface ResultSettings {
  readonly isWanted: boolean;
  /** The first protocol version that can confirm them. */
  readonly since: number;
  readonly heldBytesMax: number;
}

/** How a node confirms the results of a user's replicated code. `S` is the state, and `M` the messages. */
export interface ResultAccess<S, M> {
  /** `undefined` unless the application is a user's code. */
  readonly settings: (constants: unknown) => ResultSettings | undefined;
  readonly inState: (state: S) => Executed;
  /** `undefined` unless `host` is host code. `batches` are those that it has executed since the last call. */
  readonly inHost: (host: unknown) => { readonly now: Executed; readonly batches: readonly HistoryAt[] } | undefined;
  /** Whether an encoded message is a reply from the log, or the answer to a read that bypassed it. */
  readonly resultIn: (bytes: Uint8Array) => 'reply' | 'answer' | undefined;
  readonly guarded: (message: M) => Guarded | undefined;
  /** The input that starts or ends the history. */
  readonly input: (isOn: boolean) => M;
  readonly verdicts?: VerdictInputs<M> | undefined;
  /** The addresses from which the replica accepts admin commands. */
  readonly administrators?: ((constants: unknown) => readonly EndPoint[]) | undefined;
}
