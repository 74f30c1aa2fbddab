/**
 * The on-disk journal format, version 8 (src/FORMATS.md has the tables). The WAL and the audit journal both use it. A
 * journal is a sequence of files, each with a header followed by blocks. All numbers are big-endian.
 *
 * A node starts a new journal whenever it restarts. In this directory, "incarnation" means the number of that journal.
 * It is unrelated to the random incarnation ID (`life`), which a node keeps until it loses its state.
 *
 * Every header and block ends in a digest of its own bytes and the previous digest. The previous digest directly
 * precedes a block in the file, so both are hashed without copying.
 */
import { hash } from 'node:crypto';
import { checksumOf } from '../../network/checksum.js';
import { E } from '../../spec/prelude.js';
import { upgradeHeaderV1 } from './header-v1.js';

/** The first bytes of each file. */
export const magic = 'IKJRNL';

/** The current format version. */
export const version = 8;

/** Version 7 has the same layout. Only a WAL whose header has `needsReloads` must keep its readers out. */
const versionWithoutReloads = 7;

/** Version 6 lacks `abridgedSend` records. Only a WAL whose header has `abridgesSends` needs them. */
const versionWithAllSends = 6;

/**
 * The oldest readable version apart from 1. Version 5 lacks `protocolVersion`, roles, groups and endpoints other than
 * IPv4. Version 4 also lacks `life`, and version 3 also lacks `salt`.
 */
const oldestVersion = 3;

/** The size of a SHA-256 digest. */
export const digestBytes = 32;

/** The first file's value for the previous digest. */
export const noDigest = Buffer.alloc(digestBytes);

/** Magic, version (u16), length of the header's JSON (u32). */
const preambleBytes = 12;

/** The size limit of a file header. */
export const headerBytesMax = 1024 * 1024;

/** Length of the body (u32), kind (u8), number of the block (u48), step (u48), checksum of these (u32). */
export const blockHeaderBytes = 21;

/**
 * The size of a record's header: kind (u8), index in its step (u32) and payload length (u32). A checksum (u32) follows
 * the payload.
 */
export const recordHeaderBytes = 9;

/** The size of a record's checksum. */
export const checksumBytes = 4;

/** The size of an IPv4 address and port. Other endpoints store their length and port 0 here, followed by their text. */
export const endPointBytes = 6;

/** The number of possible ports. The port occupies the low 16 bits of a stored endpoint. */
export const portSpan = 65_536;

/** A body length at or above this limit is treated as corruption. */
export const bodyBytesMax = 2 ** 31;

/**
 * The kinds of blocks. The packets of a `step` are sent once it is written, and those of a `queuedStep` once the WAL is
 * synced, unless they are `settled`. The other kinds are called marks.
 *
 * `released` records in an audit journal that queued steps were sent. `durable` names the last block known to be
 * synced, and `recovered` the step from which a restarted node continues. `ended` closes the last file, and `rotated`
 * any other. `returned` precedes the first step of a node whose incarnation ID is not one from the cluster's bootstrap,
 * because the node is new or lost its state.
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

/** The text of an `ended` mark after a refused step. It is part of the format, because recovery reads it. */
export const refusalMark = (step: number): string => `step ${step} was refused`;

/** Whether the text of an `ended` mark came from `refusalMark`. */
export const isRefusalMark = (text: string): boolean => text === refusalMark(Number(text.split(' ')[1]));

/** The kinds of records in a step. `sameSend` and `sameSelf` refer to the message of an earlier record in the step. */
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
  /** A target, and the length (u32) and CRC-32 (u32) of the message. */
  abridgedSend: 10,
} as const;

/** The name of a record kind, for error messages. */
export const recordName = (kind: number): string =>
  Object.entries(recordKinds).find(([, k]) => k === kind)?.[0] ?? 'unknown';

/** The size of an `abridgedSend` after its target. */
export const abridgedBytes = 8;

/** The size of an action record's number. */
export const actionNumberBytes = 4;

/**
 * An `action` record with this number holds the step's state digest. No step refers to the number, so releases without
 * digests read the file as before, and a node can be rolled back to them.
 */
export const stateDigestNumber = 0xffff_ffff;

/** The writer restarts its numbering of action records once it has more than this many. */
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

/** Identifies a journal's node and cluster. It repeats the cluster configuration, so an audit needs no other file. */
export interface JournalIdentity {
  readonly system: string;
  readonly cluster: string;
  /** The number of the configuration in which the steps ran. All steps in a file have the same one. */
  readonly configuration: number;
  readonly application: string | null;
  readonly nodes: readonly {
    readonly id: string;
    readonly address: string;
    readonly joined?: boolean;
    readonly roles?: readonly string[];
    readonly group?: string;
  }[];
  /** The clients that may send admin commands. Absent if the system has no administrators. */
  readonly administrators?: readonly string[];
  readonly parameters: Readonly<Record<string, number>>;
  /** The id of the node. */
  readonly node: string;
  /** On a durable node, the incarnation ID of its data directory. A WAL with a different ID is rejected. */
  readonly life?: number;
  /** Only in the audit journal of a durable node. Releases that do not know this field ignore it. */
  readonly recovery?: Recovery;
  /** Only in a WAL that began without a checkpoint: the last step of the previous start's WAL, which it continues. */
  readonly followsStep?: number;
  /** Only in a WAL whose steps have state digests. Releases that do not know this field ignore it. */
  readonly hasStateDigests?: boolean;
  /** Only in a WAL whose steps without a protocol version have seen only what a reload would give them. */
  readonly reloads?: boolean;
  /** The version of the system's protocol whose rules the steps follow; absent: 1. */
  readonly protocolVersion?: number;
  /** Counts the journals that this node has started, from 1. */
  readonly incarnation: number;
}

/** The header of a journal file. */
export interface JournalHeader extends JournalIdentity {
  /** The `commonDigest` of this journal's identity. It can differ between nodes. */
  readonly common: string;
  /** The file's number within the incarnation, from 1. */
  readonly file: number;
  readonly firstStep: number;
  readonly firstBlock: number;
  /**
   * Only in a WAL: a random string for this file. It is the body of the file's `durable` marks, so that a client's
   * value cannot be mistaken for a mark. Preallocated zeros may follow the last block of such a file.
   */
  readonly salt?: string;
  /** Only in a WAL file that keeps checksums in place of sent messages. */
  readonly abridgesSends?: boolean;
  /** Only in a WAL file whose steps or checkpoint a build that ignores `reloads` could misread. */
  readonly needsReloads?: boolean;
}

/** The hexadecimal digest of the cluster configuration in `identity`, including any node-local parameters. */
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

/** The name of a journal file, such as `a.1.000001.journal`. */
export const journalFileName = (node: string, incarnation: number, file: number): string =>
  `${node}.${incarnation}.${String(file).padStart(6, '0')}.journal`;

/** The SHA-256 digest of `bytes`, which include the previous digest of the chain. */
export const digestOf = (bytes: Uint8Array): Buffer => hash('sha256', bytes, 'buffer');

/** Hashes `bytes` from `from` up to `to`, and writes the digest at `to`. A string result is cheaper than a Buffer. */
export const writeDigest = (bytes: Buffer, from: number, to: number): void => {
  const text = hash('sha256', bytes.subarray(from, to), 'binary');
  for (let i = 0; i < digestBytes; i++) bytes[to + i] = text.charCodeAt(i);
};

/** The checksum of the record between `from` and `to`. Seeding it with `step` binds the record to its step. */
export const recordChecksum = (bytes: Buffer, from: number, to: number, step: number): number =>
  checksumOf(bytes, from, to, step >>> 0);

const oldestVersionFor = (header: JournalHeader): number => {
  if (header.needsReloads === true) return version;
  return header.abridgesSends === true ? versionWithoutReloads : versionWithAllSends;
};

/** A header's bytes: preamble, JSON, the digest before the file, and the digest of all that. */
export const encodeHeader = (header: JournalHeader, before: Uint8Array): Buffer => {
  const json = Buffer.from(JSON.stringify(header));
  const preamble = Buffer.alloc(preambleBytes);
  preamble.write(magic, 0, 'latin1');
  preamble.writeUInt16BE(oldestVersionFor(header), magic.length);
  preamble.writeUInt32BE(json.length, magic.length + 2);
  const bytes = Buffer.concat([preamble, json, before]);
  return Buffer.concat([bytes, digestOf(bytes)]);
};

/** A decoded header, with the previous file's last digest and the header's own digest. */
export interface ReadHeader {
  readonly header: JournalHeader;
  /** The format version in which the file was written. */
  readonly version: number;
  readonly before: Buffer;
  readonly digest: Buffer;
  /** The offset of the first block. */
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

/** Why a header cannot be read: the file is not a supported journal, was altered, or is truncated. */
export interface HeaderFault {
  readonly kind: 'foreign' | 'altered' | 'cut';
  readonly why: string;
  /** The file is a journal, in a format version that this build does not read. */
  readonly isOtherVersion?: boolean;
}

const noHeader = (kind: HeaderFault['kind'], why: string): E.Either<HeaderFault, never> => E.left({ kind, why });

/** Decodes the header at the start of `bytes`, which may be truncated. */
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
