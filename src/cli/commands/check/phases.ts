/** Decides which phases of `ironkeel check` apply to its argument, and shares the time between them. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { configBeside, readDeployment } from '../../../registry/deployed.js';
import { serviceNamed, subjectNamed } from '../../../registry/subject.js';
import { simulationNamed, systemNamed } from '../../../registry/systems.js';
import { isSpecPath } from '../../../system/cluster-file/cluster-file.js';
import { isDeployed } from '../../../system/modules.js';
import { modelPhase, randomPhase } from './model-phase.js';
import { type Phase, workClock } from './phase.js';
import { servicePhase } from './service-phase.js';
import { simulationPhase } from './simulation-phase.js';
import { type Verdict, verdictOf } from './verdict.js';

/** What to check, and for how long. */
export interface CheckOptions {
  readonly seconds: number;
  readonly seed: number;
  readonly application?: string | undefined;
}

/** The model checker goes first, because its traces are the shortest. The simulator gets further in the same time. */
const shares = { breadthFirst: 0.1, random: 0.35 };
const modelShare = shares.breadthFirst + shares.random;

const specPhase = async (path: string, ms: number, isAlone: boolean): Promise<Phase> =>
  (await import('./tla/spec-phase.js')).specPhase(path, ms, isAlone);

/** A string says why there is nothing to explore. */
const exploreSystem = async (name: string, ms: number, seed: number): Promise<readonly Phase[] | string> => {
  if (isDeployed(name)) {
    const spec = isSpecPath(name) ? name : relative('.', readDeployment(name).spec ?? name);
    const config = spec.replace(/tla$/, 'cfg');
    return existsSync(config) ? [await specPhase(spec, ms * modelShare, false)] : `${config} does not exist`;
  }
  const { explorations, name: own } = await systemNamed(name);
  const entry = explorations[own];
  if (entry === undefined) return 'the system has no default model';
  const search = await modelPhase(name, entry, ms * shares.breadthFirst);
  const isExhausted = search.fields.complete === true && entry.sampled === undefined;
  if (isExhausted || search.finding || search.error) return [search];
  return [search, await randomPhase(name, entry, ms * shares.random, seed)];
};

/** Checks an application on the engine `system`. The report calls it `name`. */
const checkApplication = async (name: string, system: string, options: CheckOptions): Promise<Verdict> => {
  const { application, seconds } = options;
  const api = await serviceNamed(application);
  const alone = api === undefined ? [] : [servicePhase(api, `ironkeel check ${system} --application ${application}`)];
  if (alone.some(({ finding }) => finding)) return verdictOf(name, alone, []);
  const simulated = await simulationPhase(system, options, seconds * 1000);
  return verdictOf(name, [...alone, simulated], ['model checking: the model does not run the application']);
};

/** Model-checks and simulates the system `name`. Throws a `UsageError` if it cannot be loaded. */
export const checkSystem = async (name: string, options: CheckOptions): Promise<Verdict> => {
  const { seconds, seed } = options;
  const { system, application } = await subjectNamed(name, options.application);
  const ms = seconds * 1000;
  if (isSpecPath(name) && application === undefined && configBeside(name) === undefined)
    return verdictOf(name, [await specPhase(name, ms, true)], ['simulation: no cluster.yaml beside the spec names it']);
  // Loading is not part of the budget, and a mistake in a module or a flag should show at once.
  await simulationNamed(system, 'host', application);
  if (application !== undefined) return checkApplication(name, system, { ...options, application });
  const clock = workClock();
  const explored = await exploreSystem(name, ms, seed);
  if (typeof explored === 'string')
    return verdictOf(name, [await simulationPhase(name, options, ms)], [`model checking: ${explored}`]);
  if (explored.some(({ finding }) => finding)) return verdictOf(name, explored, []);
  const leftMs = ms - Math.min(clock(), ms * modelShare);
  return verdictOf(name, [...explored, await simulationPhase(name, options, leftMs)], []);
};
