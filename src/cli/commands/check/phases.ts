/** Decides which phases of `ironkeel check` apply to its argument, and shares the time between them. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { configBeside, readDeployment } from '../../../cluster/registry/deployed.js';
import { serviceNamed, subjectNamed } from '../../../cluster/registry/subject.js';
import { simulationNamed, systemNamed } from '../../../cluster/registry/systems.js';
import type { ExplorationEntry } from '../../../define/checks/exploration-entry.js';
import { isSpecPath } from '../../../operations/config/cluster-file.js';
import { definitionOf } from '../../../services/definition.js';
import { isDeployed } from '../../../services/modules/modules.js';
import { seededService } from '../../../services/readings.js';
import { trialOf } from '../../../services/trial.js';
import { Budget } from './budget.js';
import { checkCommand } from './command.js';
import { episodePhase } from './episode-phase.js';
import { modelPhase, randomPhase } from './model-phase.js';
import type { Notes, Phase } from './phase.js';
import { noInvariants, servicePhase, slowServicePhase } from './service-phase.js';
import { simulationPhase } from './simulation-phase.js';
import { type Verdict, verdictOf } from './verdict.js';

/** What to check, and for how long. */
export interface CheckOptions {
  readonly seconds: number;
  readonly seed: number;
  readonly application?: string | undefined;
  readonly safetyOnly?: boolean | undefined;
}

/**
 * The model checker goes before the other searches of a protocol, because its traces are the shortest. The simulator
 * gets the time that is left. `api` is for the service of a system that has its own protocol.
 */
const shares = { application: 0.45, api: 0.05, spec: 0.35, breadthFirst: 0.1, episodes: 0.3, random: 0.2 };
const simulationShareMin = 0.35;

/** The episodes that wait for replies come on top, so that they displace no search for a safety violation. */
const repliesShare = 0.15;

const specPhase = async (path: string, ms: number, isAlone: boolean, safetyOnly: boolean): Promise<Phase> =>
  (await import('./tla/spec-phase.js')).specPhase(path, ms, isAlone, safetyOnly);

/** Yields each search before the simulation. A string says which one does not apply, and why. */
async function* searchesOf(
  name: string,
  ms: number,
  { seed, safetyOnly = false }: CheckOptions,
  notes: Notes,
): AsyncGenerator<Phase | string> {
  const { api, explorations, name: own } = await systemNamed(name);
  if (api !== undefined) {
    const alone = servicePhase(definitionOf(api), checkCommand(name), seed, ms * shares.api);
    // The service is only the spec here, so its own rules say nothing about the protocol.
    yield { ...alone, checked: [], notCovered: alone.notCovered?.filter((gap) => gap !== noInvariants) ?? [] };
  }
  let sampled: ExplorationEntry | undefined;
  const entry = explorations[own];
  if (isDeployed(name)) {
    const spec = isSpecPath(name) ? name : relative('.', readDeployment(name).spec ?? name);
    const config = spec.replace(/tla$/, 'cfg');
    yield existsSync(config)
      ? await specPhase(spec, ms * shares.spec, false, safetyOnly)
      : `model checking: ${config} does not exist`;
  } else if (entry === undefined) yield 'model checking: the system has no default model';
  else {
    const search = await modelPhase(name, entry, ms * shares.breadthFirst, safetyOnly);
    yield search;
    if (!search.error && (search.fields.complete !== true || entry.sampled !== undefined)) sampled = entry;
  }
  const episodes = await episodePhase(
    name,
    seed,
    { timeLimitMs: ms * shares.episodes, repliesMs: ms * repliesShare },
    notes,
  );
  const isSkipped = typeof episodes === 'string';
  yield isSkipped ? `episode search: ${episodes}` : episodes;
  if (sampled)
    yield await randomPhase(name, sampled, ms * (shares.random + (isSkipped ? shares.episodes / 2 : 0)), seed);
}

/** A service that explodes or hangs by itself would do so in the later phases too. */
const endsCheck = (phase: Phase): boolean => phase.finding !== undefined || phase.endsCheck === true;

/** Checks an application on the engine `system`. The report calls it `name`. */
const checkApplication = async (name: string, system: string, options: CheckOptions): Promise<Verdict> => {
  const { application, seconds, seed } = options;
  const api = await serviceNamed(application);
  const service = api && seededService(definitionOf(api));
  const ms = seconds * 1000;
  const budget = new Budget(ms);
  const slow = slowServicePhase(service, budget.isLateForTrial);
  if (slow !== undefined) return verdictOf(name, [slow], []);
  // The simulator refuses a service whose state explodes, which the service phase reports as inconclusive.
  if (service === undefined || !trialOf(service).explosion) await simulationNamed(system, 'host', application);
  const command = checkCommand(name, name === system ? application : undefined);
  const alone = service === undefined ? [] : [servicePhase(service, command, seed, ms * shares.application)];
  if (alone.some(endsCheck)) return verdictOf(name, alone, []);
  const endMs = Math.max(ms, budget.clock() + ms * simulationShareMin);
  const simulated = await simulationPhase(system, options, budget.limitsUntil(endMs));
  return verdictOf(name, [...alone, simulated], ['model checking: the model does not run the application']);
};

/** Model-checks and simulates the system `name`. Throws a `UsageError` if it cannot be loaded. */
export const checkSystem = async (name: string, options: CheckOptions): Promise<Verdict> => {
  const { seconds, safetyOnly = false } = options;
  const omitted = safetyOnly ? ["the model's liveness properties: --safety-only"] : [];
  const { system, application } = await subjectNamed(name, options.application);
  const ms = seconds * 1000;
  if (isSpecPath(name) && application === undefined && configBeside(name) === undefined)
    return verdictOf(
      name,
      [await specPhase(name, ms, true, safetyOnly)],
      [...omitted, 'simulation: no cluster.yaml beside the spec names it'],
    );
  if (application !== undefined) return checkApplication(name, system, { ...options, application });
  // Loading is not part of the budget, and a mistake in a module or a flag should show at once.
  await simulationNamed(system, 'host');
  const budget = new Budget(ms);
  const { api: own } = await systemNamed(name);
  const slow = slowServicePhase(own && definitionOf(own), budget.isLateForTrial);
  if (slow !== undefined) return verdictOf(name, [slow], []);
  const [phases, skipped]: [Phase[], string[]] = [[], omitted];
  const notes: Notes = { warnings: [], doubts: [] };
  for await (const search of searchesOf(name, ms, options, notes)) {
    if (typeof search === 'string') skipped.push(search);
    else phases.push(search);
    if (phases.some(endsCheck)) return verdictOf(name, phases, skipped);
  }
  const repliesMs = phases.some(({ fields }) => fields.answered) ? ms * repliesShare : 0;
  const endMs = Math.max(ms + repliesMs, budget.clock() + ms * simulationShareMin);
  phases.push(await simulationPhase(name, options, budget.limitsUntil(endMs)));
  return verdictOf(name, phases, skipped, safetyOnly ? { ...notes, doubts: [] } : notes);
};
