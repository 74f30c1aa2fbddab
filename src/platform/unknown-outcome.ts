/**
 * The words with which an error says that its request may have taken effect. A Redis reply has no field for that, and
 * PlusCal sessions store one such error, so these words are a format.
 */

const ending = ' is unknown';

/** A clause such as "whether the request was executed is unknown". */
export const unknownOutcome = (event: string): string => `whether ${event}${ending}`;

/** Whether `error` has a clause of `unknownOutcome`. */
export const hasUnknownOutcome = (error: string): boolean => error.includes('whether ') && error.includes(ending);
