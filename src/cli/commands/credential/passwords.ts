/** `ironkeel credential` for the passwords of Redis users. */

import { nameText } from '../../../operations/config/schema.js';
import { passwordHash } from '../../../redis/users.js';
import { newPassword } from '../config/credentials.js';
import type { Site } from '../config/site.js';
import { type Kind, needsNoSwitch, refused } from './change.js';
import { addSecret, type ListedSecret, renewSecret, retireSecret, revokeSecret } from './listed-secret.js';

/** `config new` names the file of `default` redis.password, so a user of that name needs another one. */
const fileOf = (name: string): string => {
  if (name === 'default') return 'redis.password';
  return name === 'redis' || !nameText.is(name) ? `user+${encodeURIComponent(name)}.password` : `${name}.password`;
};

const secretOf = (name: string): ListedSecret => ({
  kind: 'password',
  name,
  entry: ['users', name],
  file: fileOf(name),
  generate: newPassword,
  listedFor: (text) => passwordHash(Buffer.from(text)),
});

const existing = ({ loaded: { config } }: Site, name: string): ListedSecret => {
  if (config.users?.has(name) === true) return secretOf(name);
  throw refused(`there is no user ${name}. The users are: ${[...(config.users?.keys() ?? [])].join(', ') || 'none'}`);
};

export const passwords: Kind = {
  list: ({ loaded: { config } }) =>
    [...(config.users ?? [])].map(([name, user]) => ({
      name,
      rights: user.isReadOnly ? 'only read' : 'read, write',
      next: user.passwords.length > 1 ? 'retire' : undefined,
    })),
  add: (site, name, { only, requests, administrator }) => {
    const { users } = site.loaded.config;
    if (only === 'backup' || requests !== undefined || administrator === true)
      throw refused('a password takes only the limit --only read');
    if (users === undefined)
      throw refused('the configuration has no "users", so no port asks for passwords. See docs/secure.md');
    if (users.has(name)) throw refused(`the user ${name} exists. Use "ironkeel credential renew" for a new password`);
    return addSecret(site, secretOf(name), only);
  },
  renew: (site, name) => renewSecret(site, existing(site, name)),
  switch: (_site, name) => {
    throw needsNoSwitch(`password ${name}`);
  },
  retire: (site, name) => retireSecret(site, existing(site, name)),
  revoke: (site, name) => revokeSecret(site, existing(site, name)),
};
