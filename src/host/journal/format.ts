/**
 * The form of a journal on disk, version 6 (docs/audit.md has the tables). A journal is one node's in one incarnation:
 * files that follow each other, each a header and then blocks. All numbers are big-endian.
 *
 * Every header and every block ends in a digest of the digest before it and of its own bytes. The digest before stands
 * in the file right before a block, so that the two are hashed as they lie there.
 */
import { hash } from 'node:crypto';
import { checksumOf } from '../../network/checksum.js';
import { isIpv4EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { upgradeHeaderV1 } from './header-v1.js';

/** The first bytes of each file. */
export const magic = 'IKJRNL';

/** The version of the form. */
export const version = 6;

/** Version 5 lacks `protocolVersion`, roles, groups and text endpoints. It is written if possible, for older builds. */
const versionWithoutProtocol = 5;

/** The oldest that can be read: 4 is the same without a `life`, and 3 without a `salt` too. */
const oldestVersion = 3;

/** Bytes of a digest: sha256. */
export const digestBytes = 32;

/** What stands for the digest before the first file. */
export const noDigest = Buffer.alloc(digestBytes);

/** Magic, version (u16), length of the header's JSON (u32). */
export const preambleBytes = 12;

/** A header is below this. */
export const headerBytesMax = 1024 * 1024;

/** Length of the body (u32), kind (u8), number of the block (u48), step (u48), checksum of these (u32). */
export const blockHeaderBytes = 21;

/** Kind (u8), index in its step (u32), length of the payload (u32); after the payload a checksum (u32). */
export const recordHeaderBytes = 9;

/** Bytes of the checksum of a record. */
export const checksumBytes = 4;

/** Bytes of an IPv4 endpoint: address and port. Any other has its length there and port 0, and its text follows. */
export const endPointBytes = 6;

/** The port is the low 16 bits of those bytes. */
export const portSpan = 65_536;

/** A block is below this: larger lengths are no lengths. */
export const bodyBytesMax = 2 ** 31;

/**
 * The kinds of blocks. A `step` left its node when it was written, a `queuedStep` when a `released` mark of it or a
 * later step says so. `durable` and `recovered` are for nodes with a store. `rotated` ends a file that is not the last,
 * `ended` the last. `returned` stands before the first step of a node that takes part in another life than the
 * cluster's birth knows: it is new, or has forgotten.
 */
export const blockKinds = {
  step: 1,
  queuedStep: 2,
  released: 3,
  durable: 4,
  recovered: 5,
  rotated: 6,
  ended: 7,
  returned: 8,
} as const;

/** The kinds of records of a step. `sameSend` and `sameSelf` have the bytes of an earlier record of the step. */
export const recordKinds = {
  receive: 1,
  clock: 2,
  timeout: 3,
  send: 4,
  sameSend: 5,
  self: 6,
  sameSelf: 7,
  /** Gives an action record a number in this file. */
  action: 8,
  /** The actions of the step, by their numbers, in order. */
  actions: 9,
} as const;

/** The name of a kind of record, for sentences. */
export const recordName = (kind: number): string =>
  Object.entries(recordKinds).find(([, k]) => k === kind)?.[0] ?? 'unknown';

/** Bytes of the number of an action record. */
export const actionNumberBytes = 4;

/**
 * An `action` record with this number holds the step's state digest. No step refers to the number, so releases without
 * digests read the file as before, and a node can be rolled back to them.
 */
export const stateDigestNumber = 0xffff_ffff;

/** A file with more numbered action records than this begins to number them anew. */
export const numberedActionsMax = 0xffff;

/**
 * A step in a node's WAL. `wal` is the incarnation number in the names of the WAL's files. Step 0 is its checkpoint.
 */
export interface WalStep {
  readonly wal: number;
  readonly step: number;
}

/** How the audit journal of a durable node relates to its WAL. */
export interface Recovery {
  /** The WAL to which this process writes the same steps, under the same numbers. */
  readonly wal: number;
  /** The last step that the process recovered, or the state from which it starts instead. */
  readonly from: WalStep | 'initial' | 'snapshot';
}

/** Whose journal it is, and of which cluster: what the configuration file says, so that an audit needs nothing else. */
export interface JournalIdentity {
  readonly system: string;
  readonly cluster: string;
  /** The configuration in which the steps of the file took place: another one begins another file. */
  readonly configuration: number;
  readonly application: string | null;
  readonly nodes: readonly {
    readonly id: string;
    readonly address: string;
    readonly joined?: boolean;
    readonly roles?: readonly string[];
    readonly group?: string;
  }[];
  /** Who may give the nodes orders; absent where the system knows no such role. */
  readonly administrators?: readonly string[];
  readonly parameters: Readonly<Record<string, number>>;
  /** The id of the node. */
  readonly node: string;
  /** Of a durable node: that of its folder, in which records of any other are refused. */
  readonly life?: number;
  /** Only in the audit journal of a durable node. Releases that do not know this field ignore it. */
  readonly recovery?: Recovery;
  /** Only in a WAL whose steps have state digests. Releases that do not know this field ignore it. */
  readonly hasStateDigests?: boolean;
  /** The version of the system's protocol whose rules the steps follow; absent: 1. */
  readonly protocolVersion?: number;
  /** From 1: how often the node has begun to write a journal. */
  readonly incarnation: number;
}

/** What a file says of itself. */
export interface JournalHeader extends JournalIdentity {
  /** A digest of what all nodes of the cluster have in common. */
  readonly common: string;
  /** From 1, in the incarnation. */
  readonly file: number;
  readonly firstStep: number;
  readonly firstBlock: number;
  /**
   * Of a durable node: a text drawn for this file, which is the body of its `durable` marks, so that nothing in a
   * client's value passes for one. Zeros may follow the last block of such a file.
   */
  readonly salt?: string;
}

/** The digest of an identity without what is a node's own, in hexadecimal digits. */
export const commonDigest = (identity: JournalIdentity): string => {
  const { system, cluster, configuration, application, nodes, administrators = [], parameters } = identity;
  const sorted = Object.keys(parameters).sort();
  const plain = [
    system,
    cluster,
    configuration,
    application,
    nodes.map((n) => [
      n.id,
      n.address,
      ...(n.joined === true ? ['joined'] : []),
      ...(n.roles ? [n.roles] : []),
      ...(n.group === undefined ? [] : [{ group: n.group }]),
    ]),
    administrators,
    sorted.map((k) => [k, parameters[k]]),
  ];
  return hash('sha256', JSON.stringify(plain), 'hex');
};

/** The name of a file. */
export const journalFileName = (node: string, incarnation: number, file: number): string =>
  `${node}.${incarnation}.${String(file).padStart(6, '0')}.journal`;

/** The digest of bytes that begin with the digest before them. */
export const digestOf = (bytes: Uint8Array): Buffer => hash('sha256', bytes, 'buffer');

/** Writes `digestOf` a part of `bytes` behind that part. By way of a text, which costs less than a Buffer. */
export const writeDigest = (bytes: Buffer, from: number, to: number): void => {
  const text = hash('sha256', bytes.subarray(from, to), 'binary');
  for (let i = 0; i < digestBytes; i++) bytes[to + i] = text.charCodeAt(i);
};

/** The checksum of a record, which lies between `from` and `to`; it is bound to its step. */
export const recordChecksum = (bytes: Buffer, from: number, to: number, step: number): number =>
  checksumOf(bytes, from, to, step >>> 0);

const fitsVersion5 = ({ protocolVersion, nodes, administrators = [] }: JournalHeader): boolean =>
  protocolVersion === undefined &&
  nodes.every(({ roles, group }) => roles === undefined && group === undefined) &&
  [...nodes.map(({ address }) => address), ...administrators].every(isIpv4EndPoint);

/** A header's bytes: preamble, JSON, the digest before the file, and the digest of all that. */
export const encodeHeader = (header: JournalHeader, before: Uint8Array): Buffer => {
  const json = Buffer.from(JSON.stringify(header));
  const preamble = Buffer.alloc(preambleBytes);
  preamble.write(magic, 0, 'latin1');
  preamble.writeUInt16BE(fitsVersion5(header) ? versionWithoutProtocol : version, magic.length);
  preamble.writeUInt32BE(json.length, magic.length + 2);
  const bytes = Buffer.concat([preamble, json, before]);
  return Buffer.concat([bytes, digestOf(bytes)]);
};

/** A header that was read, the digest before its file and its own. */
export interface ReadHeader {
  readonly header: JournalHeader;
  /** The format version in which the file was written. */
  readonly version: number;
  readonly before: Buffer;
  readonly digest: Buffer;
  /** Where the first block begins. */
  readonly length: number;
}

const isHeader = (h: Partial<Record<keyof JournalHeader, unknown>> | null): h is JournalHeader => {
  const texts = [h?.system, h?.cluster, h?.node, h?.common].every((v) => typeof v === 'string');
  const numbers = [h?.configuration, h?.incarnation, h?.file, h?.firstStep, h?.firstBlock].every((v) =>
    Number.isSafeInteger(v),
  );
  const isList = Array.isArray(h?.nodes) && (h.administrators === undefined || Array.isArray(h.administrators));
  const rest = isList && typeof h.parameters === 'object' && h.application !== undefined;
  return texts && numbers && rest && typeof (h.salt ?? '') === 'string';
};

/** Why a file has no header: it is no journal that can be read, or one that was altered or cut off. */
export interface HeaderFault {
  readonly kind: 'foreign' | 'altered' | 'cut';
  readonly why: string;
  /** The file is a journal, in a format version that this build does not read. */
  readonly isOtherVersion?: boolean;
}

const noHeader = (kind: HeaderFault['kind'], why: string): E.Either<HeaderFault, never> => E.left({ kind, why });

/** Reads the header at the start of a file's bytes, of which there may be too few. */
export const decodeHeader = (bytes: Buffer): E.Either<HeaderFault, ReadHeader> => {
  if (!magic.startsWith(bytes.toString('latin1', 0, magic.length)))
    return noHeader('foreign', 'it is not an Ironkeel journal');
  if (bytes.length < preambleBytes) return noHeader('cut', 'its header is truncated');
  const found = bytes.readUInt16BE(magic.length);
  // No release wrote version 2.
  if (found !== 1 && (found < oldestVersion || found > version))
    return E.left({
      kind: 'foreign',
      why: `it has format version ${found}, and this build reads versions 1 and ${oldestVersion} to ${version}: use the release that wrote it`,
      isOtherVersion: true,
    });
  const jsonEnd = preambleBytes + bytes.readUInt32BE(magic.length + 2);
  const end = jsonEnd + 2 * digestBytes;
  if (jsonEnd > headerBytesMax) return noHeader('altered', 'its header was altered');
  if (bytes.length < end) return noHeader('cut', 'its header is truncated');
  const digest = bytes.subarray(end - digestBytes, end);
  if (!digestOf(bytes.subarray(0, end - digestBytes)).equals(digest))
    return noHeader('altered', 'its header was altered');
  try {
    const written = JSON.parse(bytes.toString('utf8', preambleBytes, jsonEnd)) as JournalHeader;
    const header = found === 1 ? upgradeHeaderV1(written) : written;
    if (!isHeader(header)) return noHeader('altered', 'its header is missing a field');
    const before = bytes.subarray(jsonEnd, jsonEnd + digestBytes);
    return E.right({ header, version: found, before, digest, length: end });
  } catch {
    return noHeader('altered', 'its header is not JSON');
  }
};
