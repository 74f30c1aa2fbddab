/** The options with which plants steer an engine's simulation. The seed decides whatever they leave open. */

/** Which commands the clients of the key-value application send. */
export type KvWorkload = {
  /** `mostly reads`: three of four commands read. `readers and writers`: each machine only reads or only writes. */
  readonly workload?: 'mostly reads' | 'readers and writers';
  /** Commands use the same key, except that some transactions add a second one. */
  readonly oneKey?: boolean;
  /** The length of an ordinary value; 1 by default. */
  readonly valueBytes?: number;
};

/** The clients of a run. */
export type ClientChoices = {
  /** The number of sessions of all clients together. */
  readonly sessions?: number;
  /** The number of machines that share those sessions. */
  readonly machines?: number;
  /** The number of concurrent users of each session. */
  readonly users?: number;
  /** The share of sessions with short timeouts; 0.2 by default. */
  readonly impatientShare?: number;
  /** No client misuses its session, so that the counter's bounds are tight. */
  readonly wellBehaved?: boolean;
  /** Every run has a client that misuses its session. */
  readonly alwaysMisused?: boolean;
};

/** The options in a plant's `hunt.systemOptions`. */
export type RsmSteering = KvWorkload &
  ClientChoices & {
    readonly app?: 'counter' | 'kv';
    /** Whether members are added, removed and replaced throughout. */
    readonly changes?: boolean;
    /** Whether the nodes of a user's service get edits of its code, one after the other. */
    readonly builds?: boolean;
    /** Whether a user's service begins under the protocol versions in which every replica runs it. */
    readonly upgrades?: boolean;
    /** Whether leaders transfer leadership now and then. */
    readonly handOvers?: boolean;
    /** The share of the operator's commands that change limits instead of members; 0.15 by default. */
    readonly limitsShare?: number;
  };
