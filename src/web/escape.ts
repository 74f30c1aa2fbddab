/** Makes users' text safe to put on a page. */
import { escapeMarkup } from '../platform/text/quote.js';

/** Shows control characters and unusual spaces by their number, because they can hide a difference or reorder text. */
const visible = (text: string): string =>
  text.replace(
    /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]|(?! )\p{Zs}/gu,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** `text` as HTML, for use in an element or a quoted attribute. */
export const escapeHtml = (text: string): string => escapeMarkup(visible(text)).replaceAll("'", '&#39;');

/** `value` as JSON for a page: every string is visible, and the text cannot end a script element. */
export const pageJson = (value: unknown): string =>
  JSON.stringify(value, (_, item: unknown) => (typeof item === 'string' ? visible(item) : item)).replaceAll(
    '<',
    '\\u003c',
  );
