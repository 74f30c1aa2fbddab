/** A replicated application as a gateway in a replica's process sees it. */

/** Why a command has no reply. It may have executed only if the failure is `unavailable`. */
export type CommandFailure = 'too large' | 'overloaded' | 'unavailable';

/** Commands go to the leader through client sessions. The state is that of the local replica. */
export interface LocalService {
  /** Executes a command at most once, and calls back later. If `reads` is set, the command may bypass the log. */
  request(command: Uint8Array, reads: boolean, done: (reply: Uint8Array | CommandFailure) => void): void;
  /** The application's state after the last step, which may not be durable yet. */
  state(): unknown;
  close(): Promise<void>;
}
