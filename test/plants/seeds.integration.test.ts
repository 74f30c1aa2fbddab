/** Recording and replaying seeds, with the system of a new project. */
import { appendFileSync, cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from '../cli/command-line.js';

let bench: Bench;
let system: string;
let seedsFile: string;

beforeEach(() => {
  bench = new Bench();
  cpSync(join(packageRoot, 'templates/project'), bench.folder, { recursive: true });
  system = join(bench.folder, 'system.ts');
  seedsFile = join(bench.folder, 'plant-seeds.json');
});
afterEach(() => bench.clean());

const plants = async (...flags: readonly string[]) => {
  const ended = await bench.run('plants', system, ...flags, '--json');
  return { ...ended, json: lastJson(ended.stdout) };
};

const seeds = (): Record<string, { seed: number; digest: string }> =>
  JSON.parse(readFileSync(seedsFile, 'utf8')).plants;

const edit = (file: string, from: string, to: string): void => {
  const path = join(bench.folder, file);
  const source = readFileSync(path, 'utf8');
  expect(source).toContain(from);
  writeFileSync(path, source.replace(from, to));
};

it('records seeds, replays them, and replays again only the plants whose files changed', async () => {
  expect((await plants('--record', '--seed', '7')).code).toBe(0);
  const recorded = seeds();
  expect(Object.keys(recorded)).toEqual(['both', 'host']);
  expect(recorded.both?.seed).toBeGreaterThanOrEqual(7);

  const replayed = await plants('--only', 'both');
  expect(replayed.json).toMatchObject({ ok: true, caught: 1, replayed: 1, missed: 0 });
  expect(replayed.json.rows).toMatchObject([{ replay: 'caught', searched: false, seed: recorded.both?.seed, runs: 1 }]);
  expect((await plants('--only', 'both', '--seed', '1')).json.rows).toMatchObject([{ replay: 'none', searched: true }]);
  appendFileSync(join(bench.folder, 'protocol.ts'), '// A comment changes no plant.\n');
  expect((await plants('--changed')).json).toMatchObject({ ok: true, rows: [] });

  appendFileSync(join(bench.folder, 'protocol.ts'), 'export const changed = true;\n');
  expect((await plants('--record', '--changed')).json.rows).toMatchObject([{ id: 'both', replay: 'caught' }]);
  expect(seeds().host).toEqual(recorded.host);
  expect(seeds().both?.seed).toBe(recorded.both?.seed);
  expect(seeds().both?.digest).not.toBe(recorded.both?.digest);
});

it.runIf(isCampaign)(
  'ignores the hunt with --defaults, reports the CPU time, and fails if the limit comes first',
  async () => {
    edit('plants.ts', 'runs: ', "faults: ['no such fault'], runs: ");
    edit('plants.ts', "replace: ''", `replace: "this.highest++; io.touch('highest');"`);
    const { code, json } = await plants('--defaults', '--cpu-limit', '1');
    expect(code).toBe(1);
    expect(json.rows).toMatchObject([
      { id: 'host', caughtBy: 'nothing', asExpected: false },
      { id: 'both', tier: 'light', runs: 1, asExpected: true, cpuSeconds: expect.any(Number) },
    ]);
  },
);

it.runIf(isCampaign)('records and replays a light run for a mixed hunt', async () => {
  edit('plants.ts', 'runs: ', 'mixed: true, runs: 100 + ');
  expect((await plants('--record', '--only', 'host')).code).toBe(0);
  expect(JSON.parse(readFileSync(seedsFile, 'utf8'))).toMatchObject({
    version: 4,
    plants: { host: { tier: 'light' } },
  });
  expect((await plants('--replay-only', '--only', 'host')).json.rows).toMatchObject([{ replay: 'caught' }]);
});

it('searches when the recorded seed misses, fails with --replay-only, and records another seed', async () => {
  // The bug now needs more than two nodes, and seed 1 draws two.
  edit('plants.ts', "replace: ''", `replace: "if (this.nodes.length === 2) { this.highest++; io.touch('highest'); }"`);
  const stale = { seed: 1, steps: 1, faultKinds: 17, protocolVersion: 1, digest: '' };
  const text = JSON.stringify({ version: 1, plants: { host: stale, removed: stale } });
  writeFileSync(seedsFile, text);

  const strict = await plants('--only', 'host', '--replay-only');
  expect(strict.code).toBe(1);
  expect(strict.json.rows).toMatchObject([{ asExpected: false, replay: 'missed', searched: false }]);
  expect(strict.stdout).toContain(`ironkeel plants ${system} --record --only host`);

  const searched = await plants('--only', 'host');
  expect(searched.json).toMatchObject({ ok: true, missed: 1, rows: [{ replay: 'missed', searched: true }] });
  expect(readFileSync(seedsFile, 'utf8')).toBe(text);

  expect((await plants('--only', 'host', '--record')).code).toBe(0);
  expect(Object.keys(seeds())).toEqual(['host']);
  expect(seeds().host?.seed).toBeGreaterThan(1);
});

it.runIf(isCampaign)('records nothing for a plant that only another check reports', async () => {
  edit('plants.ts', "checks: ['RC']", "checks: ['DUR']");
  edit('plants.ts', 'runs: 20', 'runs: 2');
  const { code, json } = await plants('--only', 'host', '--record');
  expect(code).toBe(1);
  expect(json.rows).toMatchObject([{ asExpected: false, caughtBy: 'RC' }]);
  expect(existsSync(seedsFile)).toBe(false);
});

it('fails a plant that has no seed to replay, or that names a file that does not exist', async () => {
  edit('plants.ts', "file: 'protocol.ts'", "file: 'protocl.ts'");
  const unrecorded = await plants('--only', 'host', '--replay-only');
  expect(unrecorded).toMatchObject({ code: 1, stdout: expect.stringContaining('no seed is recorded') });
  const misspelled = await plants('--only', 'both');
  expect(misspelled).toMatchObject({ code: 1, stdout: expect.stringContaining('protocl.ts, which does not exist') });
});

it.each([
  ['<<<<<<<', 'plant-seeds.json:1'],
  ['{ "version": 5 }', 'has format version 5'],
  ['{ "version": 1, "plants": { "host": { "seed": -1 } } }', 'for the plant "host"'],
])('refuses the seeds file %s', async (text, problem) => {
  writeFileSync(seedsFile, text);
  const { code, stderr } = await bench.run('plants', system);
  expect(code).toBe(2);
  expect(stderr).toContain(seedsFile);
  expect(stderr).toContain(problem);
});
