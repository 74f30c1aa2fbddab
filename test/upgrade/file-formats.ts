/** The formats of small files, each described by a sample that this build writes. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeJsonHistory } from '../../src/checks/linearizability/json.js';
import { saveRegression } from '../../src/checks/suite/regressions.js';
import { systemDisk } from '../../src/host/disk.js';
import { writeClockAnchor } from '../../src/node/clock-file.js';
import { blockEncoding } from '../../src/node/storage/state-blocks.js';
import { encodeSnapshot } from '../../src/node/storage/state-file.js';
import { writeManifest } from '../../src/operations/backup/backup-directory.js';
import {
  type CopyMessage,
  chunkBytes,
  encodeCopyMessage,
  listingType,
  pageBytes,
} from '../../src/operations/backup/copy-messages.js';
import type { SnapshotFile } from '../../src/operations/backup/snapshot-file.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { writeSeeds } from '../../src/tools/campaign/plants/seeds.js';
import type { Format } from './formats.js';

const historySample = (): string => {
  const common = { client: '1', call: { op: 'set', key: 'k', args: ['v'] }, calledAt: 1, returned: 2, line: undefined };
  const answered = { ...common, answer: { result: null, time: 2 }, outcome: 'ok' } as const;
  return writeJsonHistory('kv', [answered, { ...common, answer: undefined, outcome: 'unknown' }], { valueBytesMax: 8 });
};

const sampled = (name: string, writer: string, text: string): Format => ({
  name,
  version: (JSON.parse(text) as { readonly version: number }).version,
  versionIn: `beside ${writer}`,
  parts: { sample: text.trimEnd() },
});

const copyMessages: readonly CopyMessage[] = [
  { tag: 'open', nonce: 1, padding: Uint8Array.of(0) },
  { tag: 'opened', nonce: 1, token: 2, listingBytes: 3 },
  { tag: 'refused', nonce: 1, why: 'why' },
  { tag: 'read', token: 2, file: 3, chunk: 4 },
  { tag: 'page', nonce: 1, file: 3, page: 4, bytes: Uint8Array.of(5) },
  { tag: 'close', token: 2 },
];

/** During an upgrade, the backup command and the nodes are of different releases. */
const withCopyMessages = (manifest: Format): Format => ({
  ...manifest,
  parts: {
    ...manifest.parts,
    messages: copyMessages.map((one) => `${one.tag} ${Buffer.from(encodeCopyMessage(one)).toString('hex')}`).join('\n'),
    listing: listingType.name,
    sizes: JSON.stringify({ pageBytes, chunkBytes }),
  },
});

/** A state with every kind of token. Its long values make the file too large to show. */
const stateFile = (): Format => {
  const maps = { map: PersistentMap.of([[1, { a: 1.5 }]]), ordered: OrderedMap.of([['key', { a: Uint8Array.of(1) }]]) };
  const run = PersistentMap.of([['key', Uint8Array.of(2)]]);
  const state = { ...maps, run, list: [maps, null, undefined, true, 2n, 'text', '\ud800'] };
  const long = ['a'.repeat(70_000), new Uint8Array(70_000)];
  const [sample, large] = [state, long].map((one) => encodeSnapshot({ version: 1 }, one, Infinity) as Buffer);
  return {
    name: 'state-file',
    version: blockEncoding,
    versionIn: 'blockEncoding, src/node/storage/state-blocks.ts',
    parts: { sample: sample.toString('hex').replace(/.{100}/g, '$&\n'), long: large.toString('latin1').slice(-65, -1) },
  };
};

/** `clock.json`, state files, regressions, plant seeds, histories and backups. */
export const sampledFormats = (): readonly Format[] => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-formats-'));
  const pathOf = (name: string): string => join(directory, `${name}.json`);
  const written = (name: string, writer: string): Format => sampled(name, writer, readFileSync(pathOf(name), 'utf8'));
  try {
    writeClockAnchor(systemDisk, directory, 1, { boot: 'boot', zeroUptimeMs: 2, zeroDateMs: 3 });
    saveRegression(
      { path: pathOf('regressions'), system: 'raft', protocolVersion: 2, runs: [] },
      { seed: 1, steps: 2, faults: ['loss'], nodes: 3, tier: 'light' },
    );
    const seed = {
      seed: 1,
      steps: 2,
      scope: { tier: 'light' },
      digest: 'digest',
    };
    writeSeeds(pathOf('plant-seeds'), new Map([['P1', seed]]));
    writeManifest(directory, [{ path: 'a.snapshot', digest: 'digest' } as SnapshotFile]);
    return [
      withCopyMessages(written('backup', 'writeManifest')),
      written('clock', 'writeClockAnchor'),
      stateFile(),
      written('regressions', 'saveRegression'),
      written('plant-seeds', 'writeSeeds'),
      sampled('history', 'writeJsonHistory', historySample()),
    ];
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
};
