/**
 * A client announces a large request to the followers of a group with a `groupRequest` whose nonce is the request's
 * size. A member of an earlier release just answers it, so this needs no protocol version.
 */

/** The size from which a message is slow to deliver and to handle. The transport lets later messages overtake it. */
export const largeMessageBytes = 512 * 1024;

const bytesMax = 40 * 1024 * 1024;

/** Whether a request of this size is announced, and so whether this nonce is an announcement. */
export const isAnnouncedSize = (bytes: number): boolean => bytes >= largeMessageBytes && bytes <= bytesMax;
