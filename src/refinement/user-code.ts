/** Where a system runs a user's code, so that its nodes can notice an edit of that code (docs/change-a-service.md). */
import type { Schema } from '../network/codec/schema.js';

/** A user's replicated state machine. `api` is set if the machine executes a service. */
export interface UserMachine {
  readonly api?: unknown;
  /** For a service with versions: the version that `state` uses. */
  activeVersion?(state: unknown): number;
  readonly initial: unknown;
  readonly requests?: readonly (string | Uint8Array)[] | undefined;
  apply(state: unknown, request: Uint8Array, timeMs: number): { readonly state: unknown; readonly reply: Uint8Array };
}

/** `C`, `S` and `H` are the system's constants, protocol state and host. */
export interface UserCode<C, S, H> {
  /** The part of the state that the code computes. The WAL holds a digest of each change to it. */
  stateOf?(state: S): unknown;
  /** The same part, for a node with `--check off`. */
  stateOfHost?(host: H): unknown;
  /** For a system that replicates a state machine. It returns `undefined` for a built-in one, which is not checked. */
  machineOf?(constants: C): UserMachine | undefined;
  /** Whether release 0.6.0 stored no builds of that machine, and ran it as configured under every version. */
  readonly hasNoFormerBuilds?: boolean | undefined;
  /** If set, a node of a cluster refuses any edit of the code, with these steps as its advice. */
  readonly editAdvice?: string | undefined;
  /** For a system without `machineOf`: the service that it implements. */
  readonly api?: unknown;
  /** The messages that carry the service's requests, unless those travel as text. */
  readonly requestSchema?: Schema<unknown> | undefined;
  /** The messages between nodes, if the user declares them. */
  readonly peerSchema?: Schema<unknown> | undefined;
}

/** The advice at the end of an error about changed behavior. */
export const declareVersionAdvice = 'See docs/change-a-service.md for how to deploy a change safely';

let executed: Set<string> | undefined;

/** Services call this for each request that they execute. */
export const noteRequest = (name: string): void => void executed?.add(name);

/** The names of the requests that `work` executes. */
export const requestsDuring = (work: () => void): readonly string[] => {
  const outer = executed;
  executed = new Set();
  try {
    work();
    return [...executed];
  } finally {
    for (const name of executed) outer?.add(name);
    executed = outer;
  }
};
