/** Model-checks the examples, optionally with other constants or with a bug in the spec. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../src/platform/package-root.js';
import { checkTla, type TlaCheckResult } from '../../../src/tla/index.js';
import { directoryWith } from '../../tla/specs.js';

export const exampleNames = ['locksvc', 'dqueue', 'pbkvs', 'raftkvs'] as const;

export type ExampleName = (typeof exampleNames)[number];

export const exampleFile = (name: ExampleName, file: string): string => join(packageRoot, 'examples/mpcal', name, file);

/** A text that occurs once in the spec, and its replacement. */
export type Bug = readonly [correct: string, wrong: string];

export interface Model {
  readonly name: ExampleName;
  /** By default the example's name. */
  readonly config?: string;
  readonly constants?: Readonly<Record<string, number>>;
  readonly bug?: Bug;
  /** Checks only this property. */
  readonly property?: string;
}

export const specText = (name: ExampleName, bug?: Bug): string => {
  const text = readFileSync(exampleFile(name, `${name}.tla`), 'utf8');
  if (bug === undefined) return text;
  const parts = text.split(bug[0]);
  if (parts.length !== 2) throw new Error(`${name}.tla contains ${bug[0]} ${parts.length - 1} times; expected once`);
  return parts.join(bug[1]);
};

export const checkModel = ({ name, config = name, constants = {}, bug, property }: Model): Promise<TlaCheckResult> => {
  const configText = readFileSync(exampleFile(name, `${config}.cfg`), 'utf8').replace(
    /(\w+) = (\d+)/g,
    (_, constant: string, value: string) => `${constant} = ${constants[constant] ?? value}`,
  );
  const path = join(directoryWith({ [`${name}.tla`]: specText(name, bug) }), `${name}.tla`);
  return checkTla(path, { configText, ...(property !== undefined && { property }) });
};

/** The names of the violated properties. */
export const violatedIn = async (model: Model): Promise<readonly string[]> =>
  (await checkModel(model)).violations.map(({ rule }) => rule);
