/** A gateway's users, with the hexadecimal SHA-256 of their passwords. */
import { createHash, timingSafeEqual } from 'node:crypto';

/** Password hashes by user name. AUTH with only a password means the user `default`. */
export type Users = ReadonlyMap<string, string>;

/** The SHA-256 of a password. A fast hash suffices for generated passwords, which are too random to guess. */
export const passwordHash = (password: Uint8Array): string => createHash('sha256').update(password).digest('hex');

/** Checks a user's password. It does the same work for unknown users, so that timing does not reveal names. */
export const isPasswordOf = (users: Users, name: string, password: Uint8Array): boolean => {
  const known = users.get(name);
  const isRight = timingSafeEqual(Buffer.from(passwordHash(password)), Buffer.from(known ?? '0'.repeat(64)));
  return isRight && known !== undefined;
};
