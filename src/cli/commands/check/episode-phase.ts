/** The episode search of `ironkeel check`. */
import { counterexampleOf } from '../../../checks/episodes/finding.js';
import { type EpisodeCounts, searchEpisodes, whyNoEpisodes } from '../../../checks/episodes/search.js';
import { systemNamed } from '../../../cluster/registry/systems.js';
import type { TypedSystem } from '../../../define/define-system.js';
import { checkedAlone } from '../../../define/layers/checked-alone.js';
import type { ActionTypes } from '../../../refinement/definition.js';
import type { SystemTypes } from '../../../refinement/system-types.js';
import { E } from '../../../spec/prelude.js';
import { evidenceLines, violationHeadline } from '../../../tools/status/violation-words.js';
import { counterexampleReport, isEndless, shrinkSecondsForTerminal } from '../simulate/violation-report.js';
import { counted, type Notes, type Phase, workClock } from './phase.js';
import { livenessGaps, neverChecked, unexercised } from './warnings.js';

const coverageOf = (counts: EpisodeCounts, gaps: readonly string[] = []): Phase => {
  const { behaviors, steps, replies, cutShort, undecided, unconfirmed, deadlines, largeStates } = counts;
  const { wipes, answered, converged, unsettled } = counts;
  const some = (count: number, what: string): readonly string[] =>
    count === 0 ? [] : [`${counted(count, 'behavior')} of the episode search: ${what}`];
  return {
    name: 'episode search',
    extent: `${counted(behaviors, 'behavior')} in episodes`,
    details: [
      `the protocol alone, ${counted(steps, 'step')}, ${counted(replies, 'result')} checked`,
      ...(deadlines > 0 ? [`time moved to ${counted(deadlines, 'deadline')}`] : []),
      ...(wipes > 0 ? [`nodes lost ${counted(wipes, 'disk')}`] : []),
      ...(answered > 0 ? [`every request was answered in ${counted(answered, 'healed behavior')}`] : []),
      ...(converged > 0 ? [`"eventually" came to hold in ${counted(converged, 'healed behavior')}`] : []),
    ],
    notCovered: [
      ...some(cutShort, 'the nodes kept sending, so delivery stopped at a limit'),
      ...some(largeStates, 'a state was too large to search for all of its deadlines'),
      ...some(unsettled, 'the search met a limit while it waited for replies or for "eventually"'),
      ...some(undecided, 'the replies had too many possible orders to check'),
      ...some(unconfirmed, 'a failure did not recur in the replay'),
      ...gaps,
    ],
    fields: { ...counts },
  };
};

/**
 * Searches the protocol of the system `name`. It takes `repliesMs` longer if it also checks that requests are answered.
 * A string says why the search does not apply.
 */
export const episodePhase = async (
  name: string,
  seed: number,
  { timeLimitMs, repliesMs }: { readonly timeLimitMs: number; readonly repliesMs: number },
  notes: Notes,
): Promise<Phase | string> => {
  const typed = (await checkedAlone(await systemNamed(name))) as Partial<TypedSystem<ActionTypes & SystemTypes>>;
  if (typed.simulated === undefined) return 'the system does not come from defineSystem';
  const { plain, ...system } = await typed.simulated();
  notes.doubts.push(...neverChecked(system));
  const clock = workClock();
  const goesOn = ({ answered }: EpisodeCounts): boolean => clock() < timeLimitMs + (answered > 0 ? repliesMs : 0);
  const searched = E.tryCatch(() => whyNoEpisodes(system) ?? searchEpisodes(system, { seed, goesOn }), String);
  // The system could not generate a cluster or its requests. The simulator follows, and usually says more.
  if (E.isLeft(searched)) return { name: 'episode search', extent: 'no result', error: [searched.left], fields: {} };
  notes.warnings.push(...unexercised(system, typeof searched.right === 'string' ? undefined : searched.right.counts));
  if (typeof searched.right === 'string') return searched.right;
  const { counts, finding } = searched.right;
  if (finding === undefined) return coverageOf(counts, livenessGaps(system));

  const limits = { stepsMax: Infinity, msMax: 1000 * shrinkSecondsForTerminal, nowMs: clock };
  const made = counterexampleOf(finding, plain, isEndless(finding.found) ? undefined : limits);
  const { at, ...first } = finding.found;
  const timeMs = finding.execution.happened[at]?.timeMs ?? 0;
  const replay = `ironkeel check ${name} --seed ${finding.seed}`;
  const found = { ...first, seed: finding.seed, step: at + 1, timeMs, trace: [], replay };
  const subject = { system: name, application: undefined, plant: undefined };
  // The report's hint about a shorter trace names a flag of `simulate`, which cannot repeat this search.
  const { violation, trace, shorten } = await counterexampleReport(found, E.right({ ...made, minimal: true }), subject);
  const headline = shorten(violationHeadline(violation));
  const lines = [...evidenceLines(violation).map(shorten), '', ...trace];
  if (found.check === 'JUDGE') return { ...coverageOf(counts), error: [headline, ...lines, `reproduce: ${replay}`] };
  return { ...coverageOf(counts), finding: { found, headline, lines, counterexample: made.counterexample } };
};
