/**
 * Changes the certificate authority in three steps: everyone trusts the new one, then it signs all certificates, and
 * then nobody trusts the old one.
 */
import { createPrivateKey } from 'node:crypto';
import { E } from '../../../spec/prelude.js';
import { pemFilesOf, pemPathsOf } from '../config/credentials.js';
import { gatewayOf, type Site } from '../config/site.js';
import { clientsOf, reissueToClient, reissueToNode } from './certificates.js';
import {
  assertFree,
  type Kind,
  keepPrevious,
  notChanging,
  refused,
  type Step,
  supersede,
  unfinished,
} from './change.js';
import { authoritiesOf, lastDayOf, readOnlyAuthoritiesOf, setReadOnlyAuthorities } from './issuers.js';

const ca = pemFilesOf('ca');

/** The key of the new authority, until that signs. */
const nextKeyFile = 'next-ca-key.pem';

const nextOf = (site: Site): Step['next'] => {
  if (authoritiesOf(site).length < 2) return undefined;
  return site.files.has(nextKeyFile) ? 'switch' : 'retire';
};

const authoritiesBefore = (site: Site, step: Step['next']): ReturnType<typeof authoritiesOf> => {
  const authorities = authoritiesOf(site);
  if (authorities.length === 0 || !site.files.has(ca.key))
    throw refused(`${ca.cert} or ${ca.key} is missing. Run the command in the directory that config new wrote`);
  if (authorities.length > 2) throw refused(`${ca.cert} also holds other authorities. Move them to another file`);
  const next = nextOf(site);
  if (next === step) return authorities;
  throw next === undefined ? notChanging('authority') : unfinished('authority', next);
};

/** Only the etcd port reads the authority. */
const trustingNodes = ({ loaded }: Site): NonNullable<Step['ofNodes']> =>
  gatewayOf(loaded) === 'etcd' ? loaded.config.nodes.map(({ id }) => [id, ca.cert] as const) : [];

const renew: Kind['renew'] = async (site) => {
  const { files, loaded } = site;
  const [current] = authoritiesBefore(site, undefined);
  assertFree(files, nextKeyFile);
  const next = await (await import('../config/certificates.js')).newAuthority(loaded.config.cluster);
  files.add(nextKeyFile, next.key, 'secret');
  keepPrevious(files, ca.cert, 'public');
  files.replace(ca.cert, `${current}${next.cert}`, 'public');
  return {
    done: `Added a new authority to ${ca.cert}. It signs nothing yet.`,
    ofNodes: trustingNodes(site),
    afterwards: `give ${ca.cert} to every Redis or etcd client.`,
    next: 'switch',
  };
};

const switchOver: Kind['switch'] = async (site) => {
  const { deployment, files, loaded } = site;
  const authorities = authoritiesBefore(site, 'switch');
  const clients = clientsOf(site);
  // Only one previous certificate is kept, and an older one could no longer be revoked.
  const changing = clients.find(({ previous }) => previous !== undefined);
  if (changing !== undefined) throw unfinished(`certificate ${changing.name}`, 'retire');
  // An interrupted switch may have reordered the authorities already, or replaced the key too.
  const key = files.textOf(nextKeyFile);
  const next = authorities.find((one) =>
    E.getOrElse(() => false)(E.tryCatch(() => one.checkPrivateKey(createPrivateKey(key)), String)),
  );
  if (next === undefined)
    throw refused(`${nextKeyFile} is not the key of an authority in ${ca.cert}. Restore both files`);
  files.replace(ca.cert, [next, ...authorities.filter((one) => one !== next)].join(''), 'public');
  if (files.textOf(ca.key) !== key) supersede(files, ca.key, key, 'secret');
  files.remove(nextKeyFile);
  const ofNodes: NonNullable<Step['ofNodes']>[number][] = [];
  for (const node of loaded.config.nodes)
    if (files.has(pemPathsOf(deployment, node.id).cert)) ofNodes.push(await reissueToNode(site, node));
  for (const client of clients) await reissueToClient(site, client);
  const ofClients = clients.flatMap(({ name }) => Object.values(pemFilesOf(name))).join(', ');
  return {
    done: 'The new authority has signed new certificates. The old ones stay valid.',
    ofNodes,
    ...(clients.length > 0 && { afterwards: `give the clients their new files: ${ofClients}.` }),
    next: 'retire',
  };
};

const retire: Kind['retire'] = (site) => {
  const [current, old] = authoritiesBefore(site, 'retire');
  site.files.replace(ca.cert, String(current), 'public');
  const readOnly = readOnlyAuthoritiesOf(site);
  const kept = readOnly.filter(({ publicKey }) => old?.publicKey.equals(publicKey) !== true);
  if (kept.length < readOnly.length) setReadOnlyAuthorities(site, kept);
  return {
    done: `Removed the old authority from ${ca.cert}.`,
    ofNodes: trustingNodes(site),
    afterwards: `give ${ca.cert} to every Redis or etcd client, so that it stops trusting the old one.`,
  };
};

const alwaysOne = (): never => {
  throw refused('a deployment has one authority. Change it with: ironkeel credential renew authority');
};

export const authority: Kind = {
  list: (site) =>
    authoritiesOf(site)
      .slice(0, 1)
      .map((current) => ({ name: 'ca', rights: 'sign', expires: lastDayOf(current), next: nextOf(site) })),
  add: alwaysOne,
  renew,
  switch: switchOver,
  retire,
  revoke: alwaysOne,
};
