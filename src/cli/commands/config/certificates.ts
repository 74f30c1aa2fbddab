/** Issues the X.509 certificates of a new cluster. It is loaded only when one is needed. */
import 'reflect-metadata';
import { createPrivateKey, KeyObject, X509Certificate as NodeCertificate, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';

/** A certificate and its private key, in PEM. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const dayMs = 86_400_000;

/** Nothing renews these certificates, so a short life would only schedule an outage. */
const validDays = 3650;

const newKeys = () => webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);

/** It starts a day early, in case a client's clock is behind. */
const validity = () => ({
  notBefore: new Date(Date.now() - dayMs),
  notAfter: new Date(Date.now() + validDays * dayMs),
});

/** X.509 limits a common name to 64 characters. */
const nameOf = (commonName: string): x509.JsonName => [{ CN: [commonName.slice(0, 64)] }];

const inPem = (certificate: x509.X509Certificate, privateKey: webcrypto.CryptoKey): Issued => ({
  cert: `${certificate.toString('pem').trimEnd()}\n`,
  key: String(KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' })),
});

/** A certificate authority for one cluster. */
export const newAuthority = async (cluster: string): Promise<Issued> => {
  const keys = await newKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: nameOf(`Ironkeel CA of ${cluster}`),
    ...validity(),
    keys,
    signingAlgorithm: algorithm,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return inPem(certificate, keys.privateKey);
};

/** A server's certificate for `hosts`, or a client's if there are none. Throws if `authority` cannot sign. */
export const issue = async (authority: Issued, name: string, hosts: readonly string[] = []): Promise<Issued> => {
  const secret = createPrivateKey(authority.key);
  if (!new NodeCertificate(authority.cert).checkPrivateKey(secret)) throw new Error('the key does not match');
  const der = secret.export({ type: 'pkcs8', format: 'der' });
  const signingKey = await webcrypto.subtle.importKey('pkcs8', der, algorithm, false, ['sign']);
  const issuer = new x509.X509Certificate(authority.cert);
  const { publicKey, privateKey } = await newKeys();
  const names = [...new Set(hosts)].map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const);
  // A node's certificate must not also admit its holder as a client.
  const usage = names.length === 0 ? x509.ExtendedKeyUsage.clientAuth : x509.ExtendedKeyUsage.serverAuth;
  const certificate = await x509.X509CertificateGenerator.create({
    subject: nameOf(name),
    issuer: issuer.subjectName,
    ...validity(),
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
