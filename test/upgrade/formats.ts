/**
 * The formats of all that nodes send each other and keep, written out as text, each with its version: so that none
 * changes unnoticed.
 */

import { fileURLToPath } from 'node:url';
import type { AnySystem } from '../../bench/fixtures/expected.js';
import { counterexampleVersion } from '../../src/checks/counterexamples/counterexample.js';
import { checkpointMagic, checkpointVersion } from '../../src/checks/explorer/checkpoint.js';
import { systemNamed, systemNames } from '../../src/cluster/registry/systems.js';
import { limitVersions } from '../../src/define/transformers/service-limits.js';
import * as journal from '../../src/host/journal/format.js';
import { type IronSchemable1, interpret } from '../../src/network/codec/schema.js';
import * as sealed from '../../src/network/encryption/datagrams.js';
import * as frame from '../../src/network/frame.js';
import { envelopeOf, tagOf } from '../../src/network/names/envelope.js';
import { bootstrapSchema } from '../../src/node/bootstrap/messages.js';
import { witnessSchema } from '../../src/node/bootstrap/rollback-witness.js';
import { version as identityVersion } from '../../src/node/storage/identity.js';
import { markFormat } from '../../src/node/storage/mark-file.js';
import { version as snapshotVersion } from '../../src/operations/backup/snapshot-file.js';
import { version as codeVersion } from '../../src/operations/builds/guard/code-file.js';
import { nodeTraceVersion } from '../../src/refinement/host/node-trace.js';
import { kv } from '../../src/replication/shared/applications/kv.js';
import { kvOperation, kvOperationReply } from '../../src/replication/shared/applications/kv-commands.js';
import { streamingVersion } from '../../src/replication/shared/streaming.js';
import { campaignFormat } from '../../src/tools/campaign/records.js';
import { ironkvNodes } from '../../systems/ironkv/refinement/nodes.js';
import { ironrsmNodes } from '../../systems/ironrsm/nodes.js';
import { requestsSchema, sessionsSchema } from '../../systems/ironrsm/shared/messages.js';
import {
  etcdChargesFormat,
  etcdDeletionFormat,
  etcdFormat,
  etcdOutageFormat,
  etcdRestoreFormat,
} from '../etcd/format.js';
import { sampledFormats } from './file-formats.js';
import { formsOfFields, inBraces } from './form-of-type.js';
import { serviceFormat } from './service-format.js';
import { unnumberedFormats } from './unnumbered-formats.js';

declare module 'fp-ts/HKT.js' {
  interface URItoKind<A> {
    readonly IronForm: string;
  }
}

const formWords: IronSchemable1<'IronForm'> = {
  URI: 'IronForm',
  literal: (...values) => values.map((value) => JSON.stringify(value)).join(' | '),
  boolean: 'boolean',
  nullable: (or) => `null | ${or}`,
  extended: (base, longer) => `${base} or ${longer}`,
  // A member travels as its place, and so does a field.
  sum: () => (members) => `one of ${inBraces(Object.values<string>(members))}`,
  struct: (fields) => inBraces(Object.entries<string>(fields).map(([name, form]) => `${name}: ${form}`)),
  int: (min, max) => `${min}..${max}`,
  nat: 'nat',
  bytes: (lengthMax) => `bytes(${lengthMax})`,
  text: (lengthMax) => `text(${lengthMax})`,
  endPoint: 'endPoint',
  list: (item, lengthMax) => `list(${lengthMax}) of ${item}`,
};

/** What a schema describes, as text: with the order and the bounds of everything. */
export const formOf = interpret(formWords);

/** Frames have no schema: here is one of each kind. */
const frames = (): Readonly<Record<string, string>> => {
  const head = frame.frameHeadOf(0x01020304, { configuration: 5, birth: 6, life: 7 });
  const bytes = Uint8Array.of(8, 9);
  const chunk = { id: 10, ackWanted: true, index: 1, count: 3, length: 6, digest: 11, bytes };
  const ack = { id: 12, assembly: 13, status: 'partial', missing: 14, bitmap: bytes } as const;
  return {
    bundle: frame.writeBundle([bytes, bytes], 0, 2, 12, head).toString('hex'),
    chunk: frame.writeChunk(chunk, head).toString('hex'),
    ack: frame.writeAck(ack, head).toString('hex'),
    aside: frame.writeControl(bytes, head).toString('hex'),
    envelope: envelopeOf(tagOf('source'), tagOf('target')).toString('hex'),
    sealed: JSON.stringify([sealed.kinds, sealed.statuses, sealed.lengthOf, sealed.sealedOverheadBytes]),
  };
};

/** A format, as this build writes and reads it. */
export interface Format {
  readonly name: string;
  readonly version: number | string;
  /** Where the version stands. */
  readonly versionIn: string;
  readonly parts: Readonly<Record<string, string>>;
}

/** A system adds messages under a version of its own, and a switchover, without another version of the wire. */
const raisedVersions = [ironrsmNodes, ironkvNodes].flatMap(({ protocol, versions }) =>
  versions === undefined ? [] : [`${protocol.name} ${versions.current}`],
);

/** A format that also changes with its system's protocol version, while its own number stays. */
const withProtocol = (version: number, { versions }: { readonly versions?: { readonly current: number } }): string =>
  `${version}, protocol ${versions?.current ?? 1}`;

type Forms = Readonly<Record<string, string>>;

/**
 * A transformer has one type of state for services and other machines. Only services have `usage`, from this version
 * on.
 */
const ofServices = `, services' protocol ${limitVersions().current}`;
const sharesServiceState = (state: string): boolean => state.includes('usage?:');

/** A system's state and messages. Its WAL holds both. */
const formatOfSystem = (name: string, { parts }: AnySystem, state: string | undefined): Format => {
  if (state === undefined) throw new Error(`Add the state of the system "${name}" to test/upgrade/stored.ts`);
  return {
    name: `${name}-state`,
    version: withProtocol(parts.stateVersion ?? 1, parts) + (sharesServiceState(state) ? ofServices : ''),
    versionIn: `versions.current of ${name}`,
    parts: { state, messages: formOf(parts.schema) },
  };
};

const systemFormats = async (stored: Forms): Promise<readonly Format[]> => {
  const formats: Format[] = [];
  for (const name of systemNames())
    formats.push(formatOfSystem(name, (await systemNamed(name)) as AnySystem, stored[name]));
  // All deployed specs have the same messages and the same type of state.
  const example = fileURLToPath(new URL('../../examples/mpcal/resources/cron.yaml', import.meta.url));
  return [...formats, formatOfSystem('deployed-spec', (await systemNamed(example)) as AnySystem, stored.deployedSpec)];
};

const checkerFormats = (stored: Forms): readonly Format[] => {
  const { trace = '', counterexample = '', checkpoint = '', campaign = '', jobResult = '' } = stored;
  return [
    { name: 'trace', version: nodeTraceVersion, versionIn: 'nodeTraceVersion', parts: { trace } },
    {
      name: 'counterexample',
      version: counterexampleVersion,
      versionIn: 'src/checks/counterexamples/counterexample.ts',
      parts: { counterexample },
    },
    {
      name: 'checkpoint',
      version: checkpointVersion,
      versionIn: 'checkpointVersion',
      parts: { magic: checkpointMagic, header: checkpoint },
    },
    { name: 'campaign', version: campaignFormat, versionIn: 'campaignFormat', parts: { campaign, jobResult } },
  ];
};

const nodeFormats = (stored: Forms): readonly Format[] => {
  const { life = '', keyValue = '', identity = '', stateHead = '', journalHeader = '' } = stored;
  const { blockKinds, recordKinds, blockHeaderBytes, recordHeaderBytes } = journal;
  return [
    {
      name: 'wire',
      version: [frame.wireVersion, ...raisedVersions].join(', '),
      versionIn: 'versions.current of the system for its new messages, else wireVersion in src/network/frame.ts',
      parts: {
        ...frames(),
        birth: formOf(bootstrapSchema),
        'requests of a batch': formOf(requestsSchema),
        'sessions of a state': formOf(sessionsSchema),
      },
    },
    {
      name: 'kv-application',
      version: withProtocol(kv.version, ironrsmNodes),
      versionIn: 'versions.current, systems/ironrsm/nodes.ts',
      parts: { command: formOf(kvOperation), reply: formOf(kvOperationReply), state: keyValue },
    },
    {
      ...{ name: 'folder', version: identityVersion, versionIn: 'version, src/node/storage/identity.ts' },
      parts: { identity, stateHead, life },
    },
    {
      ...{
        name: 'journal',
        version: `${journal.version}, state digests ${codeVersion}, continued from protocol ${streamingVersion}`,
        versionIn: 'version, src/host/journal/format.ts',
      },
      parts: {
        header: journalHeader,
        bytes: JSON.stringify({ blockKinds, recordKinds, blockHeaderBytes, recordHeaderBytes }),
      },
    },
    {
      name: 'progress-marks',
      version: markFormat.version,
      versionIn:
        'markFormat in src/node/storage/mark-file.ts, or a new magic in src/node/bootstrap/rollback-witness.ts',
      parts: { slot: JSON.stringify(markFormat), witness: formOf(witnessSchema) },
    },
    {
      ...{ name: 'snapshot', version: snapshotVersion, versionIn: 'version, src/operations/backup/snapshot-file.ts' },
      parts: { facts: stored.snapshot ?? '' },
    },
  ];
};

/** Every format that another build may meet. */
export const formatsOfThisBuild = async (): Promise<readonly Format[]> => {
  const stored = formsOfFields(fileURLToPath(new URL('./stored.ts', import.meta.url)), 'Stored');
  return [
    ...nodeFormats(stored),
    ...(await systemFormats(stored)),
    ...checkerFormats(stored),
    ...sampledFormats(),
    etcdFormat(),
    etcdOutageFormat(),
    etcdDeletionFormat(),
    etcdChargesFormat(),
    etcdRestoreFormat(),
    serviceFormat(),
    ...unnumberedFormats(),
  ];
};

/** The text that the repository keeps of a format. */
export const textOf = ({ version, parts }: Format): string =>
  `version ${version}\n${Object.entries(parts)
    .map(([name, form]) => `\n${name}\n${form}\n`)
    .join('')}`;

/** What to do where a format is another than the text `kept` of its version; `undefined` where it is not. */
export const unnoticedChange = (format: Format, kept: string): string | undefined => {
  const { name, version, versionIn } = format;
  const text = textOf(format);
  if (text === kept || text.split('\n')[0] !== kept.split('\n')[0]) return undefined;
  const lines = new Set(kept.split('\n'));
  const line = text.split('\n').find((other) => !lines.has(other)) ?? 'a line is gone';
  return (
    `The format "${name}" has changed, and its version ${version} has not, so nodes of two builds would misunderstand ` +
    `each other (${line.trim()}). Raise the version (${versionIn}), go on reading the old format, ` +
    'add a fixture of the new one (CONTRIBUTING.md), and update the texts: npx vitest run test/upgrade/formats -u'
  );
};
