/**
 * How a client announces a large request to the followers of a group: by a `groupRequest` whose nonce is the request's
 * size. A member of an earlier release just answers it, so this needs no protocol version.
 */

const [bytesMin, bytesMax] = [512 * 1024, 40 * 1024 * 1024];

/** Whether a request of this size is announced, and so whether this nonce is an announcement. */
export const isAnnouncedSize = (bytes: number): boolean => bytes >= bytesMin && bytes <= bytesMax;
