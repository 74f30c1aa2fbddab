/** `ironkeel credential` for the bearer tokens of a service's HTTP port. */
import { serviceOf } from '../../../cluster/registry/operations.js';
import { passwordHash } from '../../../redis/users.js';
import { definitionOf } from '../../../services/definition.js';
import { isModulePath } from '../../../services/modules/modules.js';
import { newPassword, tokenFileOf } from '../config/credentials.js';
import type { Site } from '../config/site.js';
import { flowList } from '../config/yaml-edits.js';
import { type Kind, needsNoSwitch, refused } from './change.js';
import { addSecret, type ListedSecret, renewSecret, retireSecret, revokeSecret } from './listed-secret.js';

const secretOf = (name: string): ListedSecret => ({
  kind: 'token',
  name,
  entry: ['tokens', name],
  file: tokenFileOf(name),
  generate: newPassword,
  listedFor: (text) => passwordHash(Buffer.from(text)),
});

const existing = ({ loaded: { config } }: Site, name: string): ListedSecret => {
  if (config.tokens?.has(name) === true) return secretOf(name);
  throw refused(
    `there is no token ${name}. The tokens are: ${[...(config.tokens?.keys() ?? [])].join(', ') || 'none'}`,
  );
};

/** The module of a deployment in containers is only in their image. A wrong name there allows nothing. */
const assertDeclared = async ({ loaded }: Site, names: readonly string[]): Promise<void> => {
  const api = await serviceOf(loaded);
  if (api === undefined) return;
  const { language, consumers = [] } = definitionOf(api);
  const declared = [...Object.keys(language.askArguments), ...consumers];
  const unknown = names.find((name) => !declared.includes(name));
  if (unknown !== undefined)
    throw refused(`${api.name} has no request or consumer "${unknown}". Use ${declared.join(', ')}`);
};

const add: Kind['add'] = async (site, name, { only, requests, administrator }) => {
  const { config, system } = site.loaded;
  if (!system.applicationFiles || !isModulePath(config.application ?? ''))
    throw refused('only a service that is the "application" of an engine has an HTTP port');
  if (only === 'backup' || administrator === true) throw refused('a token takes only --only read or --requests');
  if (config.tokens?.has(name) === true)
    throw refused(`the token ${name} exists. Use "ironkeel credential renew" for a new one`);
  if (requests !== undefined) await assertDeclared(site, requests);
  const step = addSecret(site, secretOf(name), requests === undefined ? only : flowList(requests));
  if (config.tokens !== undefined) return step;
  return { ...step, done: `${step.done} It is the first one, so restart the nodes instead of reloading them.` };
};

export const tokens: Kind = {
  list: ({ loaded: { config } }) =>
    [...(config.tokens ?? [])].map(([name, { hashes, only }]) => ({
      name,
      rights: only === undefined ? 'read, write' : `only ${[only].flat().join(', ')}`,
      next: hashes.length > 1 ? 'retire' : undefined,
    })),
  add,
  renew: (site, name) => renewSecret(site, existing(site, name)),
  switch: (_site, name) => {
    throw needsNoSwitch(`token ${name}`);
  },
  retire: (site, name) => retireSecret(site, existing(site, name)),
  revoke: (site, name) => revokeSecret(site, existing(site, name)),
};
