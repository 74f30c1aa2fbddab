/** `ironkeel credential` for the keys of clients, administrators, backups and nodes. */
import { serviceOf } from '../../../cluster/registry/operations.js';
import { definitionOf } from '../../../services/definition.js';
import { isModulePath } from '../../../services/modules/modules.js';
import { keyPathOf, newKey, publicKeyOf } from '../config/credentials.js';
import type { Site } from '../config/site.js';
import { gatewayOf } from '../config/site.js';
import { flowList } from '../config/yaml-edits.js';
import { type Kind, type Listed, needsNoSwitch, type Rights, refused, writtenAt } from './change.js';
import { addSecret, entryOf, type ListedSecret, renewSecret, retireSecret, revokeSecret } from './listed-secret.js';
import { nextForNodeKey, renewNodeKey, retireNodeKey, switchNodeKey } from './node-keys.js';

const groups = ['administrators', 'clients'] as const;
type Group = (typeof groups)[number];

const namesIn = (site: Site, group: Group): readonly string[] => {
  const holders = writtenAt(site, ['keys', group]);
  return holders instanceof Object ? Object.keys(holders) : [];
};

const nodeIds = ({ loaded: { config } }: Site): readonly string[] =>
  config.keys === undefined ? [] : config.nodes.map(({ id }) => id);

/** The generated containers and units use these two keys. */
const isGenerated = (name: string): boolean => name === 'admin' || name === 'backup';

const secretOf = ({ deployment }: Site, group: Group, name: string): ListedSecret => ({
  kind: 'key',
  name,
  entry: ['keys', group, name],
  file: isGenerated(name) ? keyPathOf(deployment, name) : `${encodeURIComponent(name)}.key`,
  generate: newKey,
  listedFor: publicKeyOf,
});

const holdersNamed = (site: Site, name: string): readonly (ListedSecret | 'node')[] => [
  ...groups.filter((group) => namesIn(site, group).includes(name)).map((group) => secretOf(site, group, name)),
  ...(nodeIds(site).includes(name) ? ['node' as const] : []),
];

const list = (site: Site): readonly Listed[] => [
  ...groups.flatMap((group) =>
    namesIn(site, group).map((name): Listed => {
      const { values, only } = entryOf(site, secretOf(site, group, name));
      const unlimited = group === 'clients' ? 'read, write' : 'administer';
      return { name, rights: only ? `only ${only}` : unlimited, next: values.length > 1 ? 'retire' : undefined };
    }),
  ),
  ...nodeIds(site).map((name) => ({ name, rights: 'node', next: nextForNodeKey(site, name) })),
];

const holderOf = (site: Site, name: string): ListedSecret | 'node' => {
  const [holder, other] = holdersNamed(site, name);
  if (other !== undefined) throw refused(`two keys are named ${name}. Rename one of them in the configuration`);
  if (holder !== undefined) return holder;
  const names = list(site).map((key) => key.name);
  throw refused(`there is no key ${name}. The keys are: ${names.join(', ') || 'none'}`);
};

/** Nodes would refuse all requests of a key whose limit they cannot test. */
const assertEnforceable = async ({ loaded }: Site, requests: Rights['requests']): Promise<void> => {
  if (requests === undefined && gatewayOf(loaded) === 'resp' && !loaded.config.system.endsWith('.tla')) return;
  const { application = '' } = loaded.config;
  const api = loaded.system.applicationFiles && isModulePath(application) ? await serviceOf(loaded) : undefined;
  if (api === undefined)
    throw refused(
      `this limit needs ${requests ? '' : 'a key-value store, or '}a service as the "application" of an engine, whose module is on this machine`,
    );
  const names = [...Object.keys(definitionOf(api).language.askArguments), ...(definitionOf(api).consumers ?? [])];
  const unknown = requests?.find((name) => !names.includes(name));
  if (unknown !== undefined) throw refused(`${api.name} has no request "${unknown}". Use ${names.join(', ')}`);
};

const add: Kind['add'] = async (site, name, { only, requests, administrator }) => {
  const { keys } = site.loaded.config;
  if (keys === undefined) throw refused('the configuration has no node keys. Add them as in docs/secure.md');
  if (holdersNamed(site, name).length > 0)
    throw refused(`the key ${name} exists. Use "ironkeel credential renew" for a new one`);
  const group = administrator === true || only === 'backup' ? 'administrators' : 'clients';
  if (group === 'clients' && keys.clients === undefined)
    throw refused('"clients: any" admits every program without a key. Replace it with "clients: {}" first');
  if (only === 'read' || requests !== undefined) await assertEnforceable(site, requests);
  return addSecret(site, secretOf(site, group, name), requests === undefined ? only : flowList(requests));
};

const revoke: Kind['revoke'] = (site, name) => {
  const holder = holderOf(site, name);
  if (holder === 'node') throw refused(`${name} is a node. Renew its key, or remove it with "ironkeel member remove"`);
  if (isGenerated(name) && site.deployment.platform !== 'machines')
    throw refused(`a generated container needs the key ${name}. Renew it, and retire the old one`);
  return revokeSecret(site, holder);
};

export const keys: Kind = {
  list,
  add,
  renew: (site, name) => {
    const holder = holderOf(site, name);
    return holder === 'node' ? renewNodeKey(site, name) : renewSecret(site, holder);
  },
  switch: (site, name) => {
    if (holderOf(site, name) !== 'node') throw needsNoSwitch(`key ${name}`);
    return switchNodeKey(site, name);
  },
  retire: (site, name) => {
    const holder = holderOf(site, name);
    return holder === 'node' ? retireNodeKey(site, name) : retireSecret(site, holder);
  },
  revoke,
};
