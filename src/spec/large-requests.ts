/**
 * A large request can stall a group's leader long enough for its followers to start an election. The client therefore
 * warns them first, with a `groupRequest` whose nonce is the request's size. A member of an earlier release treats that
 * as an ordinary status request, so the warning needs no new protocol version.
 */

/** The size from which a message is slow to deliver and to handle. */
export const largeMessageBytes = 512 * 1024;

const bytesMax = 40 * 1024 * 1024;

/** Whether a client announces a request of this size. A member applies the same test to a nonce. */
export const isAnnouncedSize = (bytes: number): boolean => bytes >= largeMessageBytes && bytes <= bytesMax;
