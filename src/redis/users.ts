/** A gateway's users, with the hexadecimal SHA-256 of their passwords. */
import { createHash, timingSafeEqual } from 'node:crypto';

/** A user has several passwords while they are being changed. */
export interface User {
  readonly passwords: readonly string[];
  readonly isReadOnly: boolean;
}

/** By name. AUTH with only a password means the user `default`. */
export type Users = ReadonlyMap<string, User>;

/** What a connection has proved. */
export interface Login {
  readonly password: string;
  readonly isReadOnly: boolean;
}

/** The SHA-256 of a password. A fast hash suffices for generated passwords, which are too random to guess. */
export const passwordHash = (password: Uint8Array): string => createHash('sha256').update(password).digest('hex');

const noPassword = '0'.repeat(64);

/** Checks a user's password. It does the same work for unknown users, so that timing does not reveal names. */
export const loginOf = (users: Users, name: string, given: Uint8Array): Login | undefined => {
  const user = users.get(name);
  const password = passwordHash(given);
  const matches = (user?.passwords ?? [noPassword]).filter((known) =>
    timingSafeEqual(Buffer.from(password), Buffer.from(known)),
  );
  return user !== undefined && matches.length > 0 ? { password, isReadOnly: user.isReadOnly } : undefined;
};

/** Whether the same password would still give the same rights. */
export const isCurrent = (users: Users, name: string, { password, isReadOnly }: Login): boolean => {
  const user = users.get(name);
  return user?.isReadOnly === isReadOnly && user.passwords.includes(password);
};
