/** Tells the NATS client's errors apart. */
import { JetStreamApiCodes, JetStreamApiError, JetStreamError } from '@nats-io/jetstream';
import { errors } from '@nats-io/transport-node';

/** JetStream's code for "temporarily unavailable", as during the election of a stream's leader. */
const temporarilyUnavailable = 10008;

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

/** Nothing answers JetStream's requests. The client does not export this error's class. */
export const isJetStreamOff = (error: unknown): boolean =>
  (error instanceof Error && error.name === 'JetStreamNotEnabled') ||
  hasCode(JetStreamApiCodes.JetStreamNotEnabledForAccount)(error);

/** The same request may succeed later, for example once the server has restarted. */
export const isTransient = (error: unknown): boolean => {
  if (error instanceof JetStreamApiError) return error.code === temporarilyUnavailable;
  const kinds = [errors.TimeoutError, errors.RequestError, errors.ConnectionError, JetStreamError];
  return isJetStreamOff(error) || kinds.some((kind) => error instanceof kind);
};

/** The error and everything that caused it. */
export const causesOf = (error: unknown): readonly Error[] =>
  error instanceof Error ? [error, ...causesOf(error.cause)] : [];
