/** The error after which no understudy takes over. */

/**
 * Thrown by a host that nobody may replace, or the cause of what it throws: what is wrong is not its code, but its
 * state or its application, which an understudy shares.
 */
export class StopNode extends Error {}
