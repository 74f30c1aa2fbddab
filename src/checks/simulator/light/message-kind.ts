/** Classifies messages without knowing their system. */

const depthMax = 3;

/** The tags and flags of a message and of the messages that it wraps, so that a refusal differs from an approval. */
export const kindOf = (message: unknown, depth = 0): string => {
  if (typeof message !== 'object' || message === null || !('tag' in message)) return '';
  let kind = String(message.tag);
  for (const name in message) {
    const value = (message as Readonly<Record<string, unknown>>)[name];
    if (value === true) kind += name;
    else if (typeof value === 'object' && depth < depthMax) kind += kindOf(value, depth + 1);
  }
  return kind;
};
