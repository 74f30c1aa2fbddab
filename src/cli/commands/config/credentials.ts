/** Generates the keys and certificates of a deployment. */

import { randomBytes, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { keyPairOf, loadNoise } from '../../../network/encryption/noise.js';
import { UsageError } from '../../../platform/outcome.js';
import { passwordHash } from '../../../redis/users.js';
import { addressOf } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import type { Issued } from './certificates.js';
import { type Deployment, type Gateway, pathOf } from './deployment.js';
import type { FileChanges } from './file-changes.js';
import { type PlannedNode, serviceDomainOf, serviceNameOf } from './plan.js';
import { withItem } from './yaml-edits.js';

/** The names of a certificate's files. */
export const pemFilesOf = (owner: string): Issued => ({
  cert: owner === 'ca' ? 'ca.pem' : `${owner}-cert.pem`,
  key: `${owner}-key.pem`,
});

/** The paths of a node's certificate and of its key. */
export const pemPathsOf = (deployment: Deployment, id: string): Issued => {
  const { cert, key } = pemFilesOf(id);
  return { cert: pathOf(deployment, id, cert), key: pathOf(deployment, id, key) };
};

/** The path of the secret key of a node, of `admin` or of `backup`. */
export const keyPathOf = (deployment: Deployment, owner: string): string => pathOf(deployment, owner, `${owner}.key`);

/** A new secret, as the text of its file, and what the configuration lists for it. */
export interface NewSecret {
  readonly text: string;
  readonly listed: string;
}

/** Hexadecimal, because a URL or a command line would misread other characters. */
export const newPassword = (): NewSecret => {
  const text = randomBytes(24).toString('hex');
  return { text, listed: passwordHash(Buffer.from(text)) };
};

/** The file of an HTTP token. */
export const tokenFileOf = (name: string): string => `${name}.token`;

/** The public key of a secret key in base64; `undefined` for any other text. */
export const publicKeyOf = (line: string): string | undefined => {
  const noise = loadNoise();
  if (E.isLeft(noise)) throw new UsageError(`${noise.left}.`);
  const secret = Buffer.from(line, 'base64');
  return secret.length === 32 ? keyPairOf(secret).publicKey.toString('base64') : undefined;
};

export const newKey = (): NewSecret => {
  const line = randomBytes(32).toString('base64');
  return { text: `${line}\n`, listed: publicKeyOf(line) as string };
};

/** Adds a new secret key at `path`, and returns its public key. */
export const addKey = (files: FileChanges, path: string): string => {
  const { text, listed } = newKey();
  files.add(path, text, 'secret');
  return listed;
};

/** Adds the key of the scheduled backup, and returns the configuration `text` with an entry for it. */
export const backupKeyEntry = (files: FileChanges, deployment: Deployment, text: string): string =>
  withItem(
    text,
    ['keys', 'administrators'],
    `backup: { key: "${addKey(files, keyPathOf(deployment, 'backup'))}", only: backup }`,
  );

/** Adds a certificate and its key. */
export const addCertificate = (files: FileChanges, paths: Issued, { cert, key }: Issued): void => {
  files.add(paths.cert, cert, 'public');
  files.add(paths.key, key, 'secret');
};

/** Loopback is for clients on the node's machine, and for forwarded ports. */
export const loopbackNames: readonly string[] = ['localhost', '127.0.0.1', '::1'];

/** The names of a node's certificate. RFC 5280 allows no final dot, and Java and rustls match no name that has one. */
export const certifiedNamesOf = (deployment: Deployment, node: PlannedNode, gateway: Gateway): readonly string[] => {
  const service = serviceNameOf(gateway);
  const ofService = (namespace: string): readonly string[] =>
    ['', `.${namespace}`, `.${namespace}.svc`, `.${serviceDomainOf(namespace)}`].map((domain) => service + domain);
  const shared = deployment.platform === 'kubernetes' ? ofService(deployment.namespace) : [];
  return [addressOf(node.address), ...shared, ...deployment.tlsNames, ...loopbackNames].map((name) =>
    name.replace(/\.$/, ''),
  );
};

/** Runs `sign` with the deployment's authority. Throws a `UsageError` if that cannot sign. */
export const withAuthority = async <A>(
  files: FileChanges,
  sign: (authority: Issued, certificates: typeof import('./certificates.js')) => Promise<A>,
): Promise<A> => {
  const { cert, key } = pemFilesOf('ca');
  const authority = { cert: files.textOf(cert), key: files.textOf(key) };
  const certificates = await import('./certificates.js');
  try {
    return await sign(authority, certificates);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const both = [cert, key].map((file) => join(files.directory, file)).join(' and ');
    throw new UsageError(`${both} cannot sign a certificate (${why}). Restore the files of config new.`);
  }
};

/** Signs a client's certificate with the deployment's authority. */
export const issueWith = (files: FileChanges, name: string): Promise<Issued> =>
  withAuthority(files, (authority, { issue }) => issue(authority, name));

/** Signs the certificate of node `id` for `hosts`. It ends on another day than those of the other nodes. */
export const issueToNode = (
  files: FileChanges,
  deployment: Deployment,
  id: string,
  hosts: readonly string[],
  nodes: readonly PlannedNode[],
): Promise<Issued> => {
  const others = nodes.filter((node) => node.id !== id);
  const otherEndsMs = others.flatMap((node) => {
    // The file may be on that node's machine only, or be the next to be repaired.
    const read = E.tryCatch(() => new X509Certificate(files.textOf(pemPathsOf(deployment, node.id).cert)), String);
    return E.isRight(read) ? read.right.validToDate.getTime() : [];
  });
  const peers = { nodes: others.length + 1, otherEndsMs };
  return withAuthority(files, (authority, { issue }) => issue(authority, id, hosts, peers));
};

/** Adds a new certificate for `node`, in a cluster of `nodes`. */
export const certifyNode = async (
  files: FileChanges,
  deployment: Deployment,
  node: PlannedNode,
  gateway: Gateway,
  nodes: readonly PlannedNode[],
): Promise<void> => {
  const issued = await issueToNode(files, deployment, node.id, certifiedNamesOf(deployment, node, gateway), nodes);
  addCertificate(files, pemPathsOf(deployment, node.id), issued);
};
