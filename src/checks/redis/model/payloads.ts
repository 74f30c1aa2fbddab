/** The model's DUMP payloads, for strings below 16 KiB. They share no code with the gateway. */
import { refuse } from './expected.js';

const withFooter = (body: string): string => {
  const text = `${body}\x06\0`;
  let crc = 0n;
  for (const character of text) {
    crc ^= BigInt(character.charCodeAt(0));
    for (let bit = 0; bit < 8; bit++) crc = crc % 2n === 1n ? (crc / 2n) ^ 0x95ac9329ac4bc9b5n : crc / 2n;
  }
  return text + Buffer.from(crc.toString(16).padStart(16, '0'), 'hex').reverse().toString('latin1');
};

/** The reply of DUMP. */
export const payloadOf = (value: string): string => {
  const { length } = value;
  return withFooter(String.fromCharCode(0, ...(length < 64 ? [length] : [64 + (length >> 8), length % 256])) + value);
};

/** The inverse of `payloadOf`. Any other text counts as a damaged payload. */
export const valueIn = (payload: string): string => {
  const value = payload.slice(payload.charCodeAt(1) < 64 ? 2 : 3, -10);
  return payloadOf(value) === payload ? value : refuse('DUMP payload version or checksum are wrong');
};
