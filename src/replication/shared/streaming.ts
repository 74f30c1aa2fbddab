/** The limits of a state transfer, on every engine (README.md, "Catch-up and state transfer"). */

/** The first protocol version in which a transfer keeps several pieces in flight, and retains the log after it. */
export const streamingVersion = 5;
