/** When the replicated service may write a WAL that release 0.4.0 cannot replay. */

/** From this protocol version on, a leader streams its snapshots, and a restart may continue the WAL. */
export const streamingVersion = 5;
