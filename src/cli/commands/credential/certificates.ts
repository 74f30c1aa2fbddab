/** `ironkeel credential` for the TLS certificates of nodes and of clients. */
import type { X509Certificate } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { isIssuedBy } from '../../../network/ports/client-certificates.js';
import { Revocations, revocationOf } from '../../../network/ports/revocations.js';
import type { Issued } from '../config/certificates.js';
import {
  addCertificate,
  certifiedNamesOf,
  issueToNode,
  issueWith,
  pemFilesOf,
  pemPathsOf,
  withAuthority,
} from '../config/credentials.js';
import type { PlannedNode } from '../config/plan.js';
import { gatewayOf, namesInCertificate, type Site } from '../config/site.js';
import { flowList, withEntry } from '../config/yaml-edits.js';
import {
  assertFree,
  editConfig,
  type Kind,
  type Listed,
  needsNoSwitch,
  notChanging,
  previousPathOf,
  refused,
  type Step,
  supersede,
  unfinished,
} from './change.js';
import { accessOf, authoritiesOf, certificatesIn, lastDayOf, listedUnder, readOnlyIssuer } from './issuers.js';

const clientAuthentication = '1.3.6.1.5.5.7.3.2';

const isAdmitted = (site: Site, certificate: X509Certificate): boolean =>
  accessOf(site, certificate) !== 'none' &&
  !new Revocations(listedUnder(site, 'revoked')).refuses([
    certificate,
    ...authoritiesOf(site).filter((one) => isIssuedBy(certificate, one)),
  ]);

/** A client's certificate. `previous` is the one that it replaced, as long as the nodes admit that. */
interface Client {
  readonly name: string;
  readonly current: X509Certificate;
  readonly previous: X509Certificate | undefined;
}

/** The clients whose certificates are in the deployment's directory, and are admitted by the nodes. */
export const clientsOf = (site: Site): readonly Client[] =>
  readdirSync(site.files.directory)
    .toSorted()
    .flatMap((file) => {
      const name = /^(.+)-cert\.pem$/.exec(file)?.[1];
      const [current] = name === undefined ? [] : certificatesIn(site, file);
      if (name === undefined || !current?.keyUsage?.includes(clientAuthentication) || !isAdmitted(site, current))
        return [];
      // An interrupted or undone change leaves a copy of the current certificate, which `retire` must not revoke.
      const previous = certificatesIn(site, previousPathOf(file)).find(
        (old) => !old.raw.equals(current.raw) && isAdmitted(site, old),
      );
      return [{ name, current, previous }];
    });

const nodeNamed = ({ loaded }: Site, name: string): PlannedNode | undefined =>
  loaded.config.nodes.find(({ id }) => id === name);

const list = (site: Site): readonly Listed[] => [
  ...site.loaded.config.nodes.flatMap(({ id }) =>
    certificatesIn(site, pemPathsOf(site.deployment, id).cert)
      .slice(0, 1)
      .map((certificate) => ({ name: id, rights: 'node', expires: lastDayOf(certificate) })),
  ),
  ...clientsOf(site).map(
    ({ name, current, previous }): Listed => ({
      name,
      rights: accessOf(site, current) === 'read' ? 'only read' : 'read, write',
      expires: lastDayOf(current),
      next: previous && 'retire',
    }),
  ),
];

const clientNamed = (site: Site, name: string): Client => {
  if (nodeNamed(site, name) !== undefined)
    throw refused(
      `clients accept a node's old certificate until it expires. If its key was stolen, run: ironkeel credential renew authority`,
    );
  const client = clientsOf(site).find((other) => other.name === name);
  if (client !== undefined) return client;
  const names = list(site).map((other) => other.name);
  throw refused(`there is no valid ${pemFilesOf(name).cert}. The certificates are: ${names.join(', ') || 'none'}`);
};

const replaceFiles = ({ files }: Site, paths: Issued, issued: Issued | undefined): void => {
  supersede(files, paths.cert, issued?.cert, 'public');
  supersede(files, paths.key, issued?.key, 'secret');
};

const issueToClient = async (site: Site, name: string, isReadOnly: boolean): Promise<Issued> => {
  if (!isReadOnly) return issueWith(site.files, name);
  const cert = await readOnlyIssuer(site);
  return withAuthority(site.files, ({ key }, { issue }) => issue({ cert, key }, name));
};

/** Replaces a client's certificate with one that has the same rights. */
export const reissueToClient = async (site: Site, { name, current }: Client): Promise<void> =>
  replaceFiles(site, pemFilesOf(name), await issueToClient(site, name, accessOf(site, current) === 'read'));

/** Replaces a node's certificate, and returns its files. It keeps the names that `config add --tls-name` gave it. */
export const reissueToNode = async (site: Site, node: PlannedNode): Promise<NonNullable<Step['ofNodes']>[number]> => {
  const { deployment, files, loaded } = site;
  const paths = pemPathsOf(deployment, node.id);
  const earlier = namesInCertificate(files, paths.cert).map((name) => name.replace(/\.$/, ''));
  const names = [...earlier, ...certifiedNamesOf(deployment, node, gatewayOf(loaded) ?? 'resp')];
  replaceFiles(site, paths, await issueToNode(files, deployment, node.id, names, loaded.config.nodes));
  return [node.id, paths.cert, paths.key];
};

const listAsRevoked = (site: Site, revoked: readonly (X509Certificate | undefined)[]): void => {
  const serials = [
    ...listedUnder(site, 'revoked'),
    ...revoked.flatMap((one) => (one === undefined ? [] : revocationOf(one))),
  ];
  editConfig(site, (text) => withEntry(text, ['certificates', 'revoked'], flowList(serials)));
};

const filesOf = (name: string): string => Object.values(pemFilesOf(name)).join(' and ');

const add: Kind['add'] = async (site, name, { only, requests, administrator }) => {
  if (only === 'backup' || requests !== undefined || administrator === true)
    throw refused('a certificate takes only the limit --only read');
  if (only === 'read' && gatewayOf(site.loaded) !== 'etcd')
    throw refused('only the etcd port limits certificates. For Redis, add a password with --only read');
  if (nodeNamed(site, name) !== undefined || ['ca', 'next-ca'].includes(name))
    throw refused(`the name ${name} is taken. Use "ironkeel credential renew" for a new certificate`);
  const paths = pemFilesOf(name);
  for (const path of [paths.cert, paths.key]) assertFree(site.files, path);
  addCertificate(site.files, paths, await issueToClient(site, name, only === 'read'));
  return { done: `Issued the certificate ${name}.`, afterwards: `give ${filesOf(name)} to the programs that need it.` };
};

const renew: Kind['renew'] = async (site, name) => {
  const node = nodeNamed(site, name);
  if (node !== undefined)
    return { done: `Issued a new certificate for node ${name}.`, ofNodes: [await reissueToNode(site, node)] };
  const client = clientNamed(site, name);
  if (client.previous !== undefined) throw unfinished(`certificate ${name}`, 'retire');
  await reissueToClient(site, client);
  return {
    done: `Issued a new certificate for ${name}. The old one stays valid.`,
    afterwards: `give ${filesOf(name)} to every program that uses the old certificate.`,
    next: 'retire',
  };
};

export const certificates: Kind = {
  list,
  add,
  renew,
  switch: (_site, name) => {
    throw needsNoSwitch(`certificate ${name}`);
  },
  retire: (site, name) => {
    const { previous } = clientNamed(site, name);
    if (previous === undefined) throw notChanging(`certificate ${name}`);
    listAsRevoked(site, [previous]);
    return { done: `Revoked the old certificate of ${name}. A reload ends its connections.` };
  },
  revoke: (site, name) => {
    const { current, previous } = clientNamed(site, name);
    listAsRevoked(site, [current, previous]);
    replaceFiles(site, pemFilesOf(name), undefined);
    return { done: `Revoked the certificate ${name}. A reload ends its connections.` };
  },
};
