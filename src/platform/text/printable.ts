/** Makes users' text safe to print on a terminal or in a line-oriented log. */

/** Control characters, Unicode line separators, and the controls that reorder bidirectional text. */
const unsafe = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

const named: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** `text` on one line, with control characters escaped as in JSON. Applying it twice changes nothing more. */
export const printable = (text: string): string =>
  text.replace(unsafe, (char) => named[char] ?? `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Like `printable`, for text that may have several lines. */
export const printableLines = (text: string): string => text.split('\n').map(printable).join('\n');
