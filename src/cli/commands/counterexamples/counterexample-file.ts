/** Reads and writes counterexample files, and opens them with the plant that was active when they were found. */

import { writeFileSync } from 'node:fs';
import { type Counterexample, readCounterexample } from '../../../checks/counterexamples/counterexample.js';
import type { Counterexamples } from '../../../checks/counterexamples/counterexamples.js';
import { systemOf } from '../../../cluster/registry/systems.js';
import { checkedAlone } from '../../../define/layers/checked-alone.js';
import { fromFile } from '../../../define/tools/input-file.js';
import { UsageError } from '../../../platform/outcome.js';
import { readJsonFile } from '../../../platform/text/json.js';
import { isModulePath } from '../../../services/modules/modules.js';
import { E } from '../../../spec/prelude.js';
import { PlantNeeded } from '../../../tools/processes/planted-process.js';
import { plantNamed, steeringOf } from '../../plants/plants.js';

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? String(error);

/** Parses a JSON file. Throws a `UsageError` if it is unreadable or invalid. */
export const readJson = (path: string): unknown => fromFile(path, readJsonFile);

/** Writes a file. Throws a `UsageError` if that fails. */
export const writeText = (path: string, text: string): void => {
  try {
    writeFileSync(path, text);
  } catch (error) {
    throw new UsageError(`${path} cannot be written (${codeOf(error)}).`);
  }
};

/** The file is a valid counterexample, but this build cannot execute its steps. */
export class NotExecutable extends UsageError {
  /** What does not fit. */
  readonly why: string;

  constructor(path: string, why: string) {
    super(
      `${path} cannot be executed again: ${why}. The system has probably changed since the file was written. \`ironkeel inspect\` and \`ironkeel trace export\` still show the recorded steps and violation. To replay it, use the release that wrote it (docs/upgrade.md).`,
    );
    this.why = why;
  }
}

/** The counterexample in a parsed file; throws `UsageError` if it is damaged or of an unknown version. */
export const counterexampleIn = (path: string, parsed: unknown): Counterexample => {
  const read = readCounterexample(parsed);
  if (E.isLeft(read)) throw new UsageError(`${path} ${read.left}.`);
  return read.right;
};

/** A counterexample, and its system's operations to replay and show it. */
export interface OpenedCounterexample {
  readonly file: Counterexample;
  readonly of: Counterexamples;
}

/**
 * Opens a parsed counterexample. `module` locates a system that is not built in. Throws `PlantNeeded` if the
 * counterexample was found with a plant and this process runs without one.
 */
export const openCounterexample = async (
  path: string,
  parsed: unknown,
  module: string | undefined,
): Promise<OpenedCounterexample> => {
  const file = counterexampleIn(path, parsed);
  const { system, plant } = file;
  const of = await systemOf(system, module, `${path} is a counterexample`);
  if (plant !== null && process.env.IRONKEEL_PLANT === undefined) {
    const name = `${module ?? system}/${plant}`;
    if ((await plantNamed(name)) === undefined)
      throw new NotExecutable(path, `it names an unknown plant, ${JSON.stringify(plant)}`);
    throw new PlantNeeded(name);
  }
  const application = file.cluster?.application ?? '';
  const steering = await steeringOf(module ?? system, plant);
  return {
    file,
    of: await (await checkedAlone(of)).counterexamples(
      isModulePath(application) || application === 'etcd' ? application : undefined,
      steering,
    ),
  };
};
