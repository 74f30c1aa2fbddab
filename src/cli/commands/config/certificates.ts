/** Issues the X.509 certificates of a cluster. It is loaded only when one is needed. */
import 'reflect-metadata';
import { createPrivateKey, KeyObject, X509Certificate as NodeCertificate, randomBytes, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import { staggeredDays } from './certificate-days.js';

/** A certificate and its private key, in PEM. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const dayMs = 86_400_000;

/** The lifetime of an authority, and of a client's certificate. */
const longDays = 3650;

const newKeys = () => webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);

/** It starts a day early, in case a client's clock is behind. */
const validity = (daysFrom: (startMs: number) => number = () => longDays) => {
  const startMs = Date.now() - dayMs;
  const days = daysFrom(startMs);
  // Both ends count, so the last second is left out.
  return { notBefore: new Date(startMs), notAfter: new Date(startMs + days * dayMs - 1000) };
};

/** X.509 limits a common name to 64 characters. */
const nameOf = (commonName: string): x509.JsonName => [{ CN: [commonName.slice(0, 64)] }];

const inPem = (certificate: x509.X509Certificate, privateKey: webcrypto.CryptoKey): Issued => ({
  cert: `${certificate.toString('pem').trimEnd()}\n`,
  key: String(KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' })),
});

/** Each authority gets a name of its own, because verifiers look an issuer up by its name. */
const authorityOf = async (title: string, keys: webcrypto.CryptoKeyPair): Promise<x509.X509Certificate> => {
  const name = `${title.slice(0, 55)} ${randomBytes(4).toString('hex')}`;
  return x509.X509CertificateGenerator.createSelfSigned({
    name: nameOf(name),
    ...validity(),
    keys,
    signingAlgorithm: algorithm,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
};

/** A certificate authority for one cluster. */
export const newAuthority = async (cluster: string): Promise<Issued> => {
  const keys = await newKeys();
  return inPem(await authorityOf(`Ironkeel CA of ${cluster}`, keys), keys.privateKey);
};

const signingKeyOf = (authority: Issued): Promise<webcrypto.CryptoKey> => {
  const secret = createPrivateKey(authority.key);
  if (!new NodeCertificate(authority.cert).checkPrivateKey(secret)) throw new Error('the key does not match');
  return webcrypto.subtle.importKey('pkcs8', secret.export({ type: 'pkcs8', format: 'der' }), algorithm, false, [
    'sign',
  ]);
};

/** The certificate, in PEM, of an authority with the same key and another name. Throws if `authority` cannot sign. */
export const readOnlyAuthority = async (authority: Issued, cluster: string): Promise<string> => {
  const der = new NodeCertificate(authority.cert).publicKey.export({ type: 'spki', format: 'der' });
  const publicKey = await webcrypto.subtle.importKey('spki', der, algorithm, true, ['verify']);
  const keys = { publicKey, privateKey: await signingKeyOf(authority) };
  return (await authorityOf(`Ironkeel read-only CA of ${cluster}`, keys)).toString('pem');
};

/** The size of a node's cluster, and when the certificates of its other nodes end. */
interface Peers {
  readonly nodes: number;
  readonly otherEndsMs: readonly number[];
}

/** A server's certificate for `hosts`, or a client's if there are none. Throws if `authority` cannot sign. */
export const issue = async (
  authority: Issued,
  name: string,
  hosts: readonly string[] = [],
  { nodes, otherEndsMs }: Peers = { nodes: 1, otherEndsMs: [] },
): Promise<Issued> => {
  const signingKey = await signingKeyOf(authority);
  // The file has a second authority while it is being changed, and the first one signs.
  const issuer = new x509.X509Certificate(new NodeCertificate(authority.cert).toString());
  const { publicKey, privateKey } = await newKeys();
  const names = [...new Set(hosts)].map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const);
  // A node's certificate must not also admit its holder as a client.
  const usage = names.length === 0 ? x509.ExtendedKeyUsage.clientAuth : x509.ExtendedKeyUsage.serverAuth;
  const certificate = await x509.X509CertificateGenerator.create({
    subject: nameOf(name),
    issuer: issuer.subjectName,
    ...validity(names.length === 0 ? undefined : (startMs) => staggeredDays(startMs, otherEndsMs, nodes)),
    publicKey,
    signingKey,
    signingAlgorithm: algorithm,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([usage]),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
      ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
    ],
  });
  return inPem(certificate, privateKey);
};
