/** Keys and values are bytes for a store's clients, and strings for the spec. */
import { isUtf8 } from 'node:buffer';

/** Starts a string that holds base64. */
const marker = '\0';

/** Text stays readable in traces, and equals what `ironkeel client put` sends. Other bytes are encoded. */
export const stringOfBytes = (bytes: Uint8Array): string => {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return bytes[0] !== 0 && isUtf8(buffer) ? buffer.toString('utf8') : marker + buffer.toString('base64');
};

/** The inverse of `stringOfBytes`. */
export const bytesOfString = (text: string): Uint8Array =>
  text.startsWith(marker) ? Buffer.from(text.slice(1), 'base64') : Buffer.from(text, 'utf8');
