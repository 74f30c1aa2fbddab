/** The regressions file: runs that once failed, which every later suite runs first. */
import { existsSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import * as t from 'io-ts';
import { readJsonFile } from '../../platform/text/json.js';
import { TextError } from '../../platform/text/text-error.js';
import { baseVersion } from '../../refinement/versions.js';
import { E } from '../../spec/prelude.js';
import { type Counterexample, readCounterexample, writeCounterexample } from '../counterexamples/counterexample.js';
import { type AnyFaultName, allFaultNames, selectFaults } from '../simulator/faults/faults.js';
import type { RunOptions } from '../simulator/run-result.js';
import { currentSimulatorVersion } from '../simulator/simulator-version.js';

/** A run that failed once. */
export interface Regression extends RunOptions {
  /** The simulator that found it. Under another one, the seed gives another run. */
  readonly simulatorVersion: number;
  /** Its shrunk schedule, which every release replays. Absent if a schedule cannot show the violation. */
  readonly counterexample?: Counterexample;
}

/** The runs of a file that belong to one system. */
export interface Regressions {
  readonly path: string;
  readonly system: string;
  /** The system's current protocol version. A saved run never switches to a later one, which would change it. */
  readonly protocolVersion?: number | undefined;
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
  // Added in version 4. Without them, it is a full run of simulator version 1.
  t.partial({ simulatorVersion: t.number, tier: t.literal('light') }),
  // Added in version 5.
  t.partial({ counterexample: t.unknown }),
]);

const fileForm = t.type({
  format: t.literal('ironkeel-regressions'),
  version: t.union([t.literal(1), t.literal(2), t.literal(3), t.literal(4), t.literal(5)]),
  runs: t.array(saved),
});

type File = t.TypeOf<typeof fileForm>;

const empty: File = { format: 'ironkeel-regressions', version: 5, runs: [] };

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
  throw new Error(
    `${path} is not a regressions file of format version 1 to 5: each run needs seed, steps, faults and nodes`,
  );
};

const regressionIn = (path: string, run: File['runs'][number]): Regression => {
  const { system, seed, steps, faults, nodes, tier, protocolVersion = baseVersion, simulatorVersion = 1 } = run;
  const read = run.counterexample === undefined ? undefined : readCounterexample(run.counterexample);
  if (read !== undefined && E.isLeft(read))
    throw new Error(`In ${path}, the counterexample of ${system} with seed ${seed} ${read.left}`);
  return {
    seed,
    steps,
    ...selectFaults(faults),
    nodes: nodes ?? undefined,
    ...(tier && { tier }),
    holdVersion: protocolVersion,
    simulatorVersion,
    ...(read && { counterexample: read.right }),
  };
};

/** Reads the saved runs of `system`. A missing file has none. Throws if the file is not a valid regressions file. */
export const readRegressions = (path: string, system: string): Regressions => ({
  path,
  system,
  runs: readFile(path)
    .runs.filter((run) => run.system === system)
    .map((run) => regressionIn(path, run)),
});

/** Adds a run of this simulator to the file, unless it is there. */
export const saveRegression = (
  { path, system, protocolVersion = baseVersion }: Regressions,
  run: Pick<File['runs'][number], 'seed' | 'steps' | 'nodes' | 'tier'> & { readonly faults: readonly AnyFaultName[] },
  counterexample?: Counterexample,
): void => {
  const { runs } = readFile(path);
  const entry = {
    system,
    ...run,
    ...(protocolVersion > baseVersion && { protocolVersion }),
    simulatorVersion: currentSimulatorVersion,
  };
  if (runs.some(({ counterexample: _, ...known }) => isDeepStrictEqual(known, entry))) return;
  const added = {
    ...entry,
    ...(counterexample && { counterexample: JSON.parse(writeCounterexample(counterexample)) }),
  };
  writeFileSync(path, `${JSON.stringify({ ...empty, runs: [...runs, added] }, undefined, 2)}\n`);
};
