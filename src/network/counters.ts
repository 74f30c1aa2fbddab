/** A transport's counters, which accumulate from when it is opened. */

/** The reasons for dropping a whole datagram. */
export type DatagramDrop =
  /**
   * The source address is invalid (such as port 0) or reserved, the sender's host name is unknown or does not resolve
   * to that address, or the datagram was meant for another host name.
   */
  | 'droppedSource'
  | 'droppedTooShort'
  | 'droppedMagic'
  | 'droppedVersion'
  | 'droppedCluster'
  | 'droppedKind'
  | 'droppedChecksum'
  | 'droppedMalformed'
  | 'droppedTooMany'
  /** The sender uses a protocol version other than the agreed one. */
  | 'droppedConfiguration'
  /** The cluster ID differs, or this node has not finished bootstrap. */
  | 'droppedBirth'
  /** The sender's incarnation ID is not the known one: the member lost its state, or is being impersonated. */
  | 'droppedLife'
  /** From a client, while this node is shutting down and accepts no new requests. */
  | 'droppedStopping';

/** The reasons for dropping a chunk in a valid datagram. */
export type ChunkDrop =
  /** Its message is already complete. */
  | 'droppedChunkFinished'
  | 'droppedChunkDuplicate'
  | 'droppedChunkConflict'
  /** Its message exceeds the size limits. */
  | 'droppedChunkTooLarge'
  /** It is too far ahead of the first missing chunk. */
  | 'droppedChunkAhead'
  /** There is no reassembly memory left for it. */
  | 'droppedChunkNoRoom'
  | 'droppedChunkDigest';

/** The reasons for dropping an ack in a valid datagram. */
export type AckDrop =
  /** It matches no message in flight to its sender. */
  | 'droppedAckUnknown'
  /** It belongs to a reassembly attempt that the receiver has abandoned. */
  | 'droppedAckStale'
  /** It acknowledges chunks that were never sent. */
  | 'droppedAckFalse';

/** The reasons for which the encryption layer drops a datagram. */
export type SealDrop =
  /** It is not in the encrypted format: garbage, or from a program without keys. */
  | 'droppedUnsealed'
  /** It failed authentication, or its session keys are unknown or expired. */
  | 'droppedForged'
  | 'droppedReplayed'
  /** A handshake with a key that is not authorized for its source address. */
  | 'droppedKey'
  /** A handshake that was rate-limited. */
  | 'droppedBusy';

type Other =
  /**
   * All datagrams received. It is the sum of `bundlesReceived`, `chunksReceived`, `acksReceived`, `asidesReceived`,
   * `handshakesReceived`, and all dropped datagrams, chunks and acks.
   */
  | 'datagramsReceived'
  | 'bytesReceived'
  /** Datagrams that passed every check, by kind. */
  | 'bundlesReceived'
  | 'chunksReceived'
  | 'acksReceived'
  /** Control-channel messages, such as those of bootstrap, which are accepted with any cluster ID. */
  | 'asidesReceived'
  /** The encryption layer's handshake and keepalive datagrams. */
  | 'handshakesReceived'
  /** Frames that were not sent because there were no session keys for their target. */
  | 'sendsWithoutKeys'
  /**
   * Bundled and reassembled messages: the sum of `messagesReceived`, `droppedInvalidMessage` and `droppedInboxFull`.
   */
  | 'messagesArrived'
  /** Messages for which the inbox had room, including those that an `Inbox.filter` then discarded. */
  | 'messagesReceived'
  | 'droppedInvalidMessage'
  | 'droppedInboxFull'
  /** Partly received messages that were evicted after a timeout, or to stay within the limits. */
  | 'evictedPartialMessages'
  | 'messagesSent'
  /** Messages sent in chunks: the sum of those in flight, `chunkedArrived`, and the four failure counters below. */
  | 'messagesChunked'
  /** Chunked messages that the receiver acknowledged in full. */
  | 'chunkedArrived'
  /** Chunked messages that were given up: no progress for too long, or a receiver that started over too often. */
  | 'chunkedGivenUp'
  /** Chunked messages that were evicted to stay within the sender's memory limit. */
  | 'chunkedPushedOut'
  /** Chunked messages beyond the limits of their receiver. */
  | 'chunkedRefused'
  /** Chunked messages that were dropped when the transport was closed or silenced. */
  | 'chunkedAbandoned'
  /** Messages that were dropped because an equal one was already in flight to the same target. */
  | 'chunkedAlready'
  /** Messages that were dropped because their target's queue, or the clients' share of memory, was full. */
  | 'chunkedNotTaken'
  /** All chunks sent. `chunksSentAgain` counts the retransmissions among them. */
  | 'chunksSent'
  | 'chunksSentAgain'
  | 'acksSent'
  | 'datagramsSent'
  | 'bytesSent'
  /**
   * Sends that failed: the operating system refused a datagram, the target has no address, a silent machine has a
   * backlog, or the transport was silenced.
   */
  | 'sendFailures'
  /** Messages that were not sent because they were empty or above `messageBytesMax`. */
  | 'sendsTooLarge'
  /** Errors of the socket that belong to no single send. */
  | 'socketErrors';

/** The counters of one transport, by name. */
export type NetworkCounters = Record<DatagramDrop | SealDrop | ChunkDrop | AckDrop | Other, number>;

/** All counters at zero; the caller owns them. */
export const newCounters = (): NetworkCounters => ({
  datagramsReceived: 0,
  bytesReceived: 0,
  bundlesReceived: 0,
  chunksReceived: 0,
  acksReceived: 0,
  asidesReceived: 0,
  handshakesReceived: 0,
  droppedUnsealed: 0,
  droppedForged: 0,
  droppedReplayed: 0,
  droppedKey: 0,
  droppedBusy: 0,
  messagesArrived: 0,
  messagesReceived: 0,
  droppedSource: 0,
  droppedTooShort: 0,
  droppedMagic: 0,
  droppedVersion: 0,
  droppedCluster: 0,
  droppedKind: 0,
  droppedChecksum: 0,
  droppedMalformed: 0,
  droppedTooMany: 0,
  droppedConfiguration: 0,
  droppedBirth: 0,
  droppedLife: 0,
  droppedStopping: 0,
  droppedChunkFinished: 0,
  droppedChunkDuplicate: 0,
  droppedChunkConflict: 0,
  droppedChunkTooLarge: 0,
  droppedChunkAhead: 0,
  droppedChunkNoRoom: 0,
  droppedChunkDigest: 0,
  droppedAckUnknown: 0,
  droppedAckStale: 0,
  droppedAckFalse: 0,
  droppedInvalidMessage: 0,
  droppedInboxFull: 0,
  evictedPartialMessages: 0,
  messagesSent: 0,
  messagesChunked: 0,
  chunkedArrived: 0,
  chunkedGivenUp: 0,
  chunkedNotTaken: 0,
  chunkedPushedOut: 0,
  chunkedRefused: 0,
  chunkedAbandoned: 0,
  chunkedAlready: 0,
  chunksSent: 0,
  chunksSentAgain: 0,
  acksSent: 0,
  datagramsSent: 0,
  bytesSent: 0,
  sendFailures: 0,
  sendsWithoutKeys: 0,
  sendsTooLarge: 0,
  socketErrors: 0,
});
