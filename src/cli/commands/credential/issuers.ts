/** Reads a deployment's certificates, and finds their authorities. */
import { X509Certificate } from 'node:crypto';
import { isIssuedBy } from '../../../network/ports/client-certificates.js';
import { E } from '../../../spec/prelude.js';
import { pemFilesOf, withAuthority } from '../config/credentials.js';
import type { Site } from '../config/site.js';
import { flowList, withEntry } from '../config/yaml-edits.js';
import { editConfig, refused, writtenAt } from './change.js';

/** The certificates in a PEM file; none if it is missing. Throws a `UsageError` if one is damaged. */
export const certificatesIn = ({ files }: Site, path: string): readonly X509Certificate[] => {
  const blocks = files.has(path) ? files.textOf(path).match(/-----BEGIN CERTIFICATE-----[^-]*(?:-----END.*)?/g) : [];
  const read = E.tryCatch(() => (blocks ?? []).map((block) => new X509Certificate(block)), String);
  if (E.isLeft(read)) throw refused(`a certificate in ${path} is damaged. Restore that file`);
  return read.right;
};

export const lastDayOf = ({ validToDate }: X509Certificate): string => validToDate.toISOString().slice(0, 10);

/** The first one signs. There is a second while the authority is being changed. */
export const authoritiesOf = (site: Site): readonly X509Certificate[] => certificatesIn(site, pemFilesOf('ca').cert);

/** A list under `certificates` in the configuration. */
export const listedUnder = (site: Site, name: 'revoked' | 'readOnlyAuthorities'): readonly string[] => {
  const list = writtenAt(site, ['certificates', name]);
  return Array.isArray(list) ? list : [];
};

export const readOnlyAuthoritiesOf = (site: Site): readonly X509Certificate[] =>
  listedUnder(site, 'readOnlyAuthorities').map((text) => new X509Certificate(Buffer.from(text, 'base64')));

export const setReadOnlyAuthorities = (site: Site, authorities: readonly X509Certificate[]): void => {
  const list = flowList(authorities.map(({ raw }) => raw.toString('base64')));
  editConfig(site, (text) => withEntry(text, ['certificates', 'readOnlyAuthorities'], list));
};

/** The read-only twin of the authority that signs, in PEM. The configuration gets one when it is first needed. */
export const readOnlyIssuer = async (site: Site): Promise<string> => {
  const listed = readOnlyAuthoritiesOf(site);
  const known = listed.find(({ publicKey }) => authoritiesOf(site)[0]?.publicKey.equals(publicKey));
  if (known !== undefined) return known.toString();
  const { cluster } = site.loaded.config;
  const pem = await withAuthority(site.files, (authority, made) => made.readOnlyAuthority(authority, cluster));
  setReadOnlyAuthorities(site, [...listed, new X509Certificate(pem)]);
  return pem;
};

/** What the nodes allow the holder of a client's certificate, unless it was revoked. */
export const accessOf = (site: Site, certificate: X509Certificate): 'full' | 'read' | 'none' => {
  const isIssuer = (authority: X509Certificate): boolean => isIssuedBy(certificate, authority);
  if (readOnlyAuthoritiesOf(site).some(isIssuer)) return 'read';
  return authoritiesOf(site).some(isIssuer) ? 'full' : 'none';
};
