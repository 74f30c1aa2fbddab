/** The recorded seeds of a system's plants: the file `plant-seeds.json` beside its plants file. */

import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { fromFile } from '../../../define/tools/input-file.js';
import { UsageError } from '../../../platform/outcome.js';
import { readJsonFile } from '../../../platform/text/json.js';
import type { LocatedPlant } from './located-plant.js';
import type { SeedScope } from './trial.js';

/** A seed with which a plant's named check caught it. */
export interface RecordedSeed {
  readonly seed: number;
  /** Host steps of that run: an estimate of what a replay costs. */
  readonly steps: number;
  readonly scope: SeedScope;
  /** `digestOf` the plant when the seed last caught it. */
  readonly digest: string;
}

/** Versions 1 to 3 also describe the simulator that found each seed. A seed that misses today starts a search. */
const versions: readonly unknown[] = [1, 2, 3, 4];

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const isNatural = (value: unknown): boolean => typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;

/** An entry as the file holds it. */
type Entry = Omit<RecordedSeed, 'scope'> & SeedScope;

const numberFields = ['seed', 'steps'] as const;

const isEntry = (value: unknown): value is Entry =>
  isObject(value) &&
  numberFields.every((field) => isNatural(value[field])) &&
  (value.tier ?? 'light') === 'light' &&
  typeof value.digest === 'string';

/** The seeds in the file, by plant id; none if there is no such file. Throws a `UsageError` if it is malformed. */
export const readSeeds = (file: string): Map<string, RecordedSeed> => {
  const seeds = new Map<string, RecordedSeed>();
  if (!existsSync(file)) return seeds;
  const malformed = (problem: string): UsageError =>
    new UsageError(`${file} ${problem}. Fix it, or delete it and run "ironkeel plants --record".`);
  const parsed = fromFile(file, readJsonFile);
  if (!isObject(parsed) || !isNatural(parsed.version)) throw malformed('has no "version"');
  if (!versions.includes(parsed.version))
    throw new UsageError(
      `${file} has format version ${parsed.version}, but this release reads versions 1 to ${versions.at(-1)}.`,
    );
  if (!isObject(parsed.plants)) throw malformed('has no "plants" object');
  for (const [id, entry] of Object.entries(parsed.plants)) {
    if (!isEntry(entry)) throw malformed(`has no valid ${numberFields.join(', ')} and digest for the plant "${id}"`);
    const { seed, steps, tier, digest } = entry;
    seeds.set(id, { seed, steps, scope: { ...(tier && { tier }) }, digest });
  }
  return seeds;
};

/** Replaces the file. Each plant has one line, in the order of the ids, so that changes merge well. */
export const writeSeeds = (file: string, seeds: ReadonlyMap<string, RecordedSeed>): void => {
  const lines = [...seeds]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(
      ([id, { seed, steps, scope, digest }]) =>
        `    ${JSON.stringify(id)}: { "seed": ${seed}, "steps": ${steps}, ${scope.tier ? `"tier": "${scope.tier}", ` : ''}"digest": ${JSON.stringify(digest)} }`,
    );
  try {
    writeFileSync(`${file}.new`, `{\n  "version": ${versions.at(-1)},\n  "plants": {\n${lines.join(',\n')}\n  }\n}\n`);
    renameSync(`${file}.new`, file);
  } catch (error) {
    throw new UsageError(`The seeds cannot be written to ${file} (${(error as NodeJS.ErrnoException).code}).`);
  }
};

/** The plant's entry in the file of its system. */
export const recordedSeedOf = ({ plant, seedsFile }: LocatedPlant): RecordedSeed | undefined =>
  readSeeds(seedsFile).get(plant.id);

/** Only comments that start a line: elsewhere, the same characters may be part of a string. */
const commentsAndImports = /^[ \t]*(?:\/\/.*|\/\*[\s\S]*?\*\/)|^import [^;'"]*['"].*['"];?/gm;

/**
 * A digest of the plant's definition and of the files that it patches. It ignores paths, whitespace, comments and
 * imports, so it is the same in every checkout and survives the move of a file.
 */
export const digestOf = ({ plant, bug, patches, patchedFiles }: LocatedPlant): string => {
  const definition = [plant.checks, bug.hunt, patches.map(({ find, replace }) => [find, replace])];
  const hash = createHash('sha256').update(JSON.stringify(definition));
  for (const file of patchedFiles.filter((path) => existsSync(path)))
    hash.update(readFileSync(file, 'utf8').replace(commentsAndImports, '').trim().replace(/\s+/g, ' '));
  return hash.digest('hex').slice(0, 12);
};

/** Whether the plant has no seed, or it or a file that it patches has changed since its seed last caught it. */
export const hasChanged = (located: LocatedPlant): boolean => recordedSeedOf(located)?.digest !== digestOf(located);
