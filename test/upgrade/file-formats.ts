/** The formats of small files, each described by a sample that this build writes. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeSeeds } from '../../src/campaign/plants/seeds.js';
import { writeJsonHistory } from '../../src/checks/linearizability/json.js';
import { saveRegression } from '../../src/checks/suite/regressions.js';
import { systemDisk } from '../../src/host/disk.js';
import { writeClockAnchor } from '../../src/node/clock-file.js';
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

/** `clock.json`, regressions, plant seeds and histories. */
export const sampledFormats = (): readonly Format[] => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-formats-'));
  const pathOf = (name: string): string => join(directory, `${name}.json`);
  const written = (name: string, writer: string): Format => sampled(name, writer, readFileSync(pathOf(name), 'utf8'));
  try {
    writeClockAnchor(systemDisk, directory, 1, { boot: 'boot', zeroUptimeMs: 2, zeroDateMs: 3 });
    saveRegression(
      { path: pathOf('regressions'), system: 'raft', protocolVersion: 2, runs: [] },
      { seed: 1, steps: 2, faults: ['loss'], nodes: 3 },
    );
    const seed = { seed: 1, steps: 2, scope: { faultKinds: 3, protocolVersion: 4 }, digest: 'digest' };
    writeSeeds(pathOf('plant-seeds'), new Map([['P1', seed]]));
    return [
      written('clock', 'writeClockAnchor'),
      written('regressions', 'saveRegression'),
      written('plant-seeds', 'writeSeeds'),
      sampled('history', 'writeJsonHistory', historySample()),
    ];
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
};
