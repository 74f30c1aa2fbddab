/**
 * What one process knows of its service's code, besides the code itself. Its host, its judge and its replay share it.
 */
import type { Term } from '../../node/bootstrap/messages.js';
import type { CallLimiter, Rehearser } from '../../refinement/call-limiter.js';

/** The ID of code that was not loaded from a file. In an old log, it stands for each node's configured code. */
export const unstoredBuild = 0;

/** The file in which a node of a service keeps since when it has its build. */
export const deployedFileName = 'deployed.json';

/** A build's ID as operators see it. */
export const buildName = (id: number): string =>
  id === unstoredBuild ? 'unstored' : id.toString(16).padStart(12, '0');

/** What a state from before protocol version 10 says about its code. */
export interface ActiveCode {
  /** The active version of the service. */
  readonly version: number;
  /** Absent before the first switch of builds, as in the states of earlier releases. */
  readonly build?: number | undefined;
  /** The number of switches of builds. It tells apart two periods of one build, before and after a rollback. */
  readonly switches?: number | undefined;
  /** The signatures of the versions before `version`, whose code may be gone. */
  readonly earlier?: string | undefined;
  /** Whether the rules of `recordingVersion` apply. Entries from before that version keep their results. */
  readonly isExact: boolean;
}

/** Where a process finds its data. */
export interface BuildSource {
  readonly directory?: string | undefined;
  /** Further directories with builds of the same cluster. */
  readonly others?: readonly string[];
  /** Whether the directory came over the network. No code is loaded from it then. */
  readonly isCopy?: boolean;
  /** The settings under which the data was written; by default those of the directory. */
  readonly terms?: readonly Term[];
  /** Whether a missing build is an error, because no digest would show that other code has other results. */
  readonly isStrict?: boolean;
  /** Whether the process is the node. It loads only what it may have to execute. */
  readonly isNode?: boolean;
}

export class Deployment {
  /** Absent unless the process runs a node, a restore or an audit. */
  limiter: CallLimiter | undefined;
  /** Present in a restore or an audit: the keys of the requests that it has aborted. */
  abortedInTool: Set<string> | undefined;
  /** Set once a real node has recovered. `offer` submits a command for the log. */
  screening:
    | {
        readonly rehearser: Rehearser;
        offer(command: Readonly<{ command: string; values: readonly number[] }>): void;
        /** The application's time until which a timer that a stored build cannot run waits for protocol version 10. */
        switchDeadlineMs?: number;
      }
    | undefined;
  /** Whether the configured code runs in place of a missing build. That is safe where the WAL's digests check it. */
  isLenient = true;
  /** The version with which the cluster was founded, if the configured code has retired it. */
  firstVersion: number | undefined;
}
