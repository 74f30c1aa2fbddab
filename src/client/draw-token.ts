/** Session tokens. A token is a secret: any sender that presents it can act for the session. */
import { randomBytes } from 'node:crypto';

/** Generates a token of 53 cryptographically random bits, the most that a number on the wire holds. */
export const drawToken = (): number => {
  const bytes = randomBytes(8);
  return (bytes.readUInt32BE(0) >>> 11) * 2 ** 32 + bytes.readUInt32BE(4);
};
