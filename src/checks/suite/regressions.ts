/** The regressions file: runs that once failed, which every later suite runs first. */
import { existsSync, writeFileSync } from 'node:fs';
import * as t from 'io-ts';
import { baseVersion } from '../../refinement/versions.js';
import { E } from '../../spec/prelude.js';
import { readJsonFile } from '../../text/json.js';
import { TextError } from '../../text/text-error.js';
import { type AnyFaultName, allFaultNames, selectFaults } from '../simulator/faults/faults.js';
import type { RunOptions } from '../simulator/run-result.js';

/** A run that failed once. */
export type Regression = RunOptions;

/** The runs of a file that belong to one system. */
export interface Regressions {
  readonly path: string;
  readonly system: string;
  /** The system's current protocol version. A saved run never switches to a later one, which would change it. */
  readonly protocolVersion?: number | undefined;
  /** The current version of the system's simulated workload. A saved run keeps the one that it had. */
  readonly workloadVersion?: number | undefined;
  readonly runs: readonly Regression[];
}

const faultName = t.keyof(Object.fromEntries(allFaultNames.map((name) => [name, null])) as Record<AnyFaultName, null>);

const saved = t.intersection([
  t.type({
    system: t.string,
    seed: t.number,
    steps: t.number,
    faults: t.array(faultName),
    nodes: t.union([t.number, t.null]),
  }),
  // Added in version 2: the highest protocol version of the run, if that is above 1.
  t.partial({ protocolVersion: t.number }),
  // Added in version 3, and also written only if it is above 1.
  t.partial({ workloadVersion: t.number }),
  // Added in version 4. Without them, it is a full run of simulator version 1.
  t.partial({ simulatorVersion: t.number, tier: t.literal('light') }),
]);

const fileForm = t.type({
  format: t.literal('ironkeel-regressions'),
  version: t.union([t.literal(1), t.literal(2), t.literal(3), t.literal(4)]),
  runs: t.array(saved),
});

type File = t.TypeOf<typeof fileForm>;

const empty: File = { format: 'ironkeel-regressions', version: 1, runs: [] };

const readFile = (path: string): File => {
  if (!existsSync(path)) return empty;
  let parsed: unknown;
  try {
    parsed = readJsonFile(path);
  } catch (error) {
    throw error instanceof TextError ? new Error(`${error.in(path)}. This is not a valid regressions file`) : error;
  }
  const file = fileForm.decode(parsed);
  if (E.isRight(file)) return file.right;
  throw new Error(`${path} is not a version 1 to 4 regressions file: each run needs seed, steps, faults and nodes`);
};

/** Reads the saved runs of `system`. A missing file has none. Throws if the file is not a valid regressions file. */
export const readRegressions = (path: string, system: string): Regressions => {
  const runs = readFile(path).runs.filter((run) => run.system === system);
  return {
    path,
    system,
    runs: runs.map(({ protocolVersion = baseVersion, ...run }) => ({
      ...run,
      ...selectFaults(run.faults),
      nodes: run.nodes ?? undefined,
      workloadVersion: run.workloadVersion ?? 1,
      holdVersion: protocolVersion,
    })),
  };
};

/** Adds a run to the file, unless it is there. */
export const saveRegression = (
  { path, system, protocolVersion = baseVersion, workloadVersion = 1 }: Regressions,
  run: Omit<File['runs'][number], 'system' | 'faults'> & { readonly faults: readonly AnyFaultName[] },
): void => {
  const file = readFile(path);
  const entry = {
    system,
    ...run,
    faults: [...run.faults],
    ...(protocolVersion > baseVersion && { protocolVersion }),
    ...(workloadVersion > 1 && { workloadVersion }),
  };
  if (file.runs.some((known) => JSON.stringify(known) === JSON.stringify(entry))) return;
  const needsVersion3 = workloadVersion > 1 || run.faults.includes('reboot');
  const needsVersion4 = run.simulatorVersion !== undefined || run.tier !== undefined;
  const version = Math.max(
    file.version,
    protocolVersion > baseVersion ? 2 : 1,
    needsVersion3 ? 3 : 1,
    needsVersion4 ? 4 : 1,
  );
  writeFileSync(path, `${JSON.stringify({ ...file, version, runs: [...file.runs, entry] }, undefined, 2)}\n`);
};
