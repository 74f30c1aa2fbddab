/** The first phase of `ironkeel check` for a service: it runs by itself, on generated requests. */

import { copiedFieldWarnings } from '../../../services/copied-fields.js';
import type { Definition } from '../../../services/definition.js';
import { searchService } from '../../../services/search.js';
import { stepClaimsOf } from '../../../services/step-claims.js';
import { noFailureRule, trialOf, trialWithin, untestedRequests } from '../../../services/trial.js';
import { E } from '../../../spec/prelude.js';
import { evidenceLines, violationHeadline } from '../../../tools/status/violation-words.js';
import { counted, listed, type Phase, workClock } from './phase.js';

export const noInvariants = "the service's logic: it declares no invariants";

/** The time for finding fields that requests copy. Each probe repeats a request a thousand times. */
const probesMsMin = 2000;

/** The result for a service that is too slow for the trial on which all phases depend; otherwise `undefined`. */
export const slowServicePhase = (service: Definition | undefined, isLate: () => boolean): Phase | undefined => {
  if (service === undefined || trialWithin(service, isLate) !== undefined) return undefined;
  const doubt = `${service.name} did not finish its first 3,000 generated requests within the time limit; raise --seconds, or make its requests and invariants cheaper`;
  return {
    name: 'service test',
    extent: 'no result',
    doubts: [doubt],
    endsCheck: true,
    fields: { requests: 0, sequences: 0, cutShort: 0 },
  };
};

/** Reports a bug in the service's own logic with the few requests that cause it. `command` repeats the check. */
export const servicePhase = (service: Definition, command: string, seed: number, timeLimitMs: number): Phase => {
  const trial = trialOf(service);
  const { verdict, explosion } = trial;
  const clock = workClock();
  const search = searchService(service, seed, () => E.isRight(verdict) && !explosion && clock() < timeLimitMs);
  const probesEndMs = clock() + Math.max(probesMsMin, timeLimitMs / 2);
  const isSound = E.isRight(verdict) && !explosion && search.finding === undefined;
  const warnings = isSound ? copiedFieldWarnings(service, () => clock() >= probesEndMs) : [];
  const { cutShort } = search.counts;
  const requests = trial.sequences.flat().length + search.counts.requests;
  const sequences = trial.sequences.length + search.counts.sequences;
  const accepted = new Set([...trial.accepted, ...search.accepted]);
  const refused = [...service.requests.keys()].filter((name) => !accepted.has(name));
  const stoppedBy = explosion ?? search.doubt;
  const untested = untestedRequests(service, search);
  const idle = untested.names.filter((name) => accepted.has(name));
  const invariants = [...Object.keys(service.invariants), ...stepClaimsOf(service)];
  const phase: Phase = {
    name: 'service test',
    extent: counted(requests, 'generated request'),
    details: [`${service.name}, without a cluster`, ...listed('requests accepted', [...accepted])],
    checked: [...invariants, noFailureRule],
    notCovered: [
      ...(invariants.length === 0 ? [noInvariants] : []),
      ...listed('requests that the service always refused', refused),
      ...listed('requests that never took effect', idle),
      ...(cutShort === 0 ? [] : [`the end of ${counted(cutShort, 'sequence')}: the state grew too large or too slow`]),
    ],
    warnings,
    doubts: stoppedBy === undefined ? untested.doubts : [stoppedBy],
    endsCheck: stoppedBy !== undefined,
    fields: { requests, sequences, cutShort },
  };
  // The API report does not look into an Either. It would otherwise trace the evidence of every check, and never end.
  const outcome = E.isRight(verdict) && search.finding ? E.left(search.finding.violation) : verdict;
  if (E.isRight(outcome)) return phase;
  const replay = search.finding ? `${command} --seed ${search.finding.seed}` : command;
  const found = { ...outcome.left, check: 'INV' as const, replay };
  return { ...phase, finding: { found, headline: violationHeadline(found), lines: evidenceLines(found) } };
};
