/** A scenario prints byte strings as text, so its messages may also give them as text. */
import { conversionWords } from '../../network/codec/conversion.js';
import { interpret } from '../../network/codec/schema.js';

/**
 * Encodes text as UTF-8 wherever the schema expects bytes. Anything that does not fit is left for the codec to refuse.
 */
export const textAsBytes = interpret<'IronConversion'>({
  ...conversionWords,
  bytes: () => (value) => (typeof value === 'string' ? new TextEncoder().encode(value) : value),
});
