/** The model checking of `ironkeel check`: a system's default model, breadth first and at random. */
import {
  type Exploration,
  explore,
  type FoundViolation,
  ModelFault,
  randomWalks,
} from '../../../checks/explorer/index.js';
import { systemNames } from '../../../cluster/registry/systems.js';
import type { ExplorationEntry } from '../../../define/checks/exploration-entry.js';
import { evidenceLines, violationHeadline } from '../../../tools/status/violation-words.js';
import { modelLines, type Showing } from '../../output/traces/model-lines.js';
import { shortNames } from '../../output/traces/short-names.js';
import { plainTrace } from '../explore/traces.js';
import { unexaminedSentence } from '../explore/unexamined.js';
import { again, modelOf, requestOf } from '../explore.js';
import { counted, type Finding, listed, type Phase, workClock } from './phase.js';

type Search = Omit<Exploration, 'found' | 'open' | 'witnesses' | 'reached' | 'classes' | 'fault'>;

/** How the result of a search counts. */
export interface SearchTerms {
  /** Whether no simulation covers its gaps. */
  readonly isAlone: boolean;
  /** Whether a pass needs a verdict on every property of the model. No other phase knows them. */
  readonly needsEveryProperty: boolean;
}

/** Summarizes a search. `replay` is the command that reruns it. */
export const searchPhase = (search: Search, replay: string, { isAlone, needsEveryProperty }: SearchTerms): Phase => {
  const { model, distinct, depth, cut, complete, stopped, checked = [], inconclusive, warnings = [] } = search;
  const rest = `the whole model: the search stopped at depth ${depth} (${replay})`;
  const unexamined = unexaminedSentence(needsEveryProperty ? search.unexamined : [], `raise --seconds, run ${replay}`);
  // The other reasons concern replies, which the simulator checks too.
  const undecided = isAlone || (needsEveryProperty && search.cutOff) ? inconclusive : undefined;
  const limits = [
    ...(stopped === undefined ? [] : [`the search did not finish; raise --seconds, or run ${replay}`]),
    ...(distinct === 0 ? ['the model has no states'] : []),
  ];
  const reach = stopped === undefined ? `complete${cut === 0 ? '' : ' within its bounds'}` : 'incomplete';
  return {
    name: 'model checker',
    extent: counted(distinct, 'state'),
    details: [`${model}, depth ${depth}, ${reach}`],
    checked,
    notCovered: [
      ...(stopped === undefined ? [] : [rest]),
      ...listed('requests that the model never answered', stopped ? [] : search.unansweredRequests).map(shortNames()),
      ...(isAlone ? (search.notChecked ?? []) : []),
      ...warnings,
    ],
    unreachedActions: isAlone ? search.unreachedActions : undefined,
    doubts: [unexamined, undecided, ...(isAlone ? limits : [])].filter((doubt) => doubt !== undefined),
    fields: { model, distinct, depth, cut, complete, checked, unexamined: search.unexamined },
  };
};

const findingOf = (found: FoundViolation, model: Showing, replay: string): Finding => {
  const shorten = shortNames();
  const steps = modelLines(found, model).map(shorten);
  const trace = steps.length === 0 ? [] : ['', `trace (${counted(found.trace.length - 1, 'step')}):`, ...steps];
  const json = { ...found, trace: plainTrace(found.trace), replay };
  const lines = [...evidenceLines(found).map(shorten), ...trace];
  return { found: json, headline: shorten(violationHeadline(found)), lines };
};

/** Enough for a few operations of two round trips each. */
const walkSteps = 40;
const walksMax = 10_000_000;

/** Checks random behaviors of the model `name`, which go far deeper than a breadth-first search does in seconds. */
export const randomPhase = async (
  name: string,
  entry: ExplorationEntry,
  timeLimitMs: number,
  seed: number,
): Promise<Phase> => {
  const request = await requestOf(name, entry, entry.sampled ?? {});
  const model = await modelOf(name, request);
  const options = { seed, walks: walksMax, steps: walkSteps, priorities: true, timeLimitMs, nowMs: workClock() };
  const replayOf = (walks: number): string =>
    `${again(name, request, entry, {})} --random ${walks} --seed ${seed} --steps ${walkSteps} --priorities`;
  try {
    const { walks, steps, found } = await randomWalks(model, options);
    return {
      name: 'random search',
      extent: counted(walks, 'random behavior'),
      details: [`${model.name}, ${counted(steps, 'step')}`],
      fields: { model: model.name, walks, steps },
      ...(found[0] && { finding: findingOf(found[0], model, replayOf(walks)) }),
    };
  } catch (error) {
    if (!(error instanceof ModelFault)) throw error;
    return {
      name: 'random search',
      extent: 'no result',
      error: [shortNames()(error.message), `reproduce: ${replayOf(walksMax)}`],
      fields: {},
    };
  }
};

/** Explores the model `name` at its default size. */
export const modelPhase = async (
  name: string,
  entry: ExplorationEntry,
  timeLimitMs: number,
  safetyOnly: boolean,
): Promise<Phase> => {
  const request = await requestOf(name, entry, { safetyOnly });
  const replay = again(name, request, entry, {});
  const model = await modelOf(name, request);
  const result = await explore(model, { timeLimitMs, nowMs: workClock() });
  // The user has named no property of a built-in system.
  const needsEveryProperty = !safetyOnly && !systemNames().includes(name);
  const phase = searchPhase(result, replay, { isAlone: false, needsEveryProperty });
  const shorten = shortNames();
  const { fault, open } = result;
  const [found] = result.found;
  if (found !== undefined) return { ...phase, finding: findingOf(found, model, replay) };
  if (fault?.kind === 'not-deterministic') return { ...phase, doubts: [fault.sentence] };
  if (fault !== undefined) {
    const trace = modelLines({ trace: fault.trace, loopFrom: undefined }, model);
    return { ...phase, error: [fault.sentence, ...trace, `reproduce: ${replay}`].map(shorten) };
  }
  const undecided = open.map(({ rule }) => `the model's bounds leave "${shorten(rule)}" undecided (${replay})`);
  return { ...phase, doubts: [...(phase.doubts ?? []), ...undecided] };
};
