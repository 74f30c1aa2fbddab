/** A replicated application as a gateway in a replica's process sees it. */
import type { Known } from './failure.js';

/** Why a command has no reply. It may have executed only if the failure is `unavailable`. */
export type CommandFailure = 'too large' | 'overloaded' | 'unavailable';

/** Gets the reply to a command, or why there is none. `known` may say more about an `unavailable` one. */
export type OnReply = (reply: Uint8Array | CommandFailure, known?: Known) => void;

/** Commands go to the leader through client sessions. The state is that of the local replica. */
export interface LocalService {
  /** Executes a command at most once, and calls back later. If `reads` is set, the command may bypass the log. */
  request(command: Uint8Array, reads: boolean, done: OnReply): void;
  /** The application's state after the last step, which may not be durable yet. */
  state(): unknown;
  close(): Promise<void>;
}
