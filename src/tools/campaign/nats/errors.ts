/** Tells the NATS client's errors apart. */
import { JetStreamApiCodes, JetStreamApiError, JetStreamError } from '@nats-io/jetstream';
import { errors } from '@nats-io/transport-node';

/** JetStream's codes during an election: temporarily unavailable, not the leader, stream or consumer offline. */
const electionCodes = [10008, 10009, 10118, 10119];

const hasCode =
  (...codes: readonly number[]) =>
  (error: unknown): boolean =>
    error instanceof JetStreamApiError && codes.includes(error.code);

/** A conditional write lost against another write. */
export const isConflict = hasCode(
  JetStreamApiCodes.StreamWrongLastSequence,
  JetStreamApiCodes.StreamWrongLastSequenceUnknown,
);

/** The consumer does not exist. */
export const isConsumerGone = hasCode(JetStreamApiCodes.ConsumerNotFound);

/** The stream does not exist. */
export const isStreamGone = hasCode(JetStreamApiCodes.StreamNotFound);

/** The account has `max_bytes_required`. */
export const needsMaxBytes = hasCode(10113);

/**
 * A stream cannot have that size or that many replicas. The codes: account limit, no suitable peers, insufficient
 * resources, insufficient storage, not clustered, no tier for these replicas, and the limit per stream.
 */
export const lacksResources = hasCode(10002, 10005, 10023, 10047, 10074, 10120, 10122);

/** A stream has reached its `max_bytes`. */
export const isStreamFull = (error: unknown): boolean =>
  error instanceof JetStreamApiError && error.message.includes('maximum bytes exceeded');

/** A pull exceeds a limit such as `max_request_batch`, so repeating it is useless. */
export const isOverLimit = (error: unknown): error is Error =>
  error instanceof JetStreamError && /exceeded maxrequest/i.test(error.message);

/** Nothing answers JetStream's requests. The client does not export this error's class. */
export const isJetStreamOff = (error: unknown): boolean =>
  (error instanceof Error && error.name === 'JetStreamNotEnabled') ||
  hasCode(JetStreamApiCodes.JetStreamNotEnabledForAccount)(error);

/** The same request may succeed later, for example once the server has restarted. */
export const isTransient = (error: unknown): boolean => {
  if (error instanceof JetStreamApiError) return electionCodes.includes(error.code);
  const kinds = [errors.TimeoutError, errors.RequestError, errors.ConnectionError, JetStreamError];
  return isJetStreamOff(error) || kinds.some((kind) => error instanceof kind);
};

/** The error and everything that caused it. */
export const causesOf = (error: unknown): readonly Error[] =>
  error instanceof Error ? [error, ...causesOf(error.cause)] : [];
