/**
 * Clients and nodes recognize an internal error, and a refusal by the store, by the start of its text. A service's own
 * refusal may start with a caller's text, as in `${name} is taken`, and must not pass for one of those.
 */
import type { Refusal } from '../../services/api.js';
import { reportedFailureCount } from '../../services/failures.js';
import { isFailure } from '../../services/language.js';
import { explainedOperation, storeRefusalIn } from '../shared/service-operations.js';

/** Precedes a service's refusal that would otherwise be mistaken. */
export const ownRefusalMark = 'refused: ';

const isReserved = (service: string, error: string): boolean =>
  storeRefusalIn(error) !== undefined ||
  error.startsWith(`${service} has no request `) ||
  explainedOperation(error) !== error;

/** Marks the refusal of one call, which begins after this. A call may pass on a real failure of an `api.apply`. */
export const ownRefusalMarker = (service: string): ((given: Refusal) => Refusal) => {
  const failuresBefore = reportedFailureCount();
  return (given) => {
    const { error } = given;
    const isMistakable = isFailure({ error }) ? reportedFailureCount() === failuresBefore : isReserved(service, error);
    return isMistakable ? { ...given, error: ownRefusalMark + error } : given;
  };
};
