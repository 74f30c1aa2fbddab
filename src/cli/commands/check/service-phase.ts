/** The first phase of `ironkeel check` for a service: it runs by itself, on generated requests. */

import type { AnyService } from '../../../services/api.js';
import { copiedFieldWarnings } from '../../../services/copied-fields.js';
import { definitionOf } from '../../../services/definition.js';
import { searchService } from '../../../services/search.js';
import { noFailureRule, trialOf } from '../../../services/trial.js';
import { E } from '../../../spec/prelude.js';
import { evidenceLines, violationHeadline } from '../../../tools/status/violation-words.js';
import { counted, listed, type Phase, workClock } from './phase.js';

export const noInvariants = "the service's logic: it declares no invariants";

/** Reports a bug in the service's own logic with the few requests that cause it. `command` repeats the check. */
export const servicePhase = (api: AnyService, command: string, seed: number, timeLimitMs: number): Phase => {
  const service = definitionOf(api);
  const trial = trialOf(service);
  const { verdict, explosion } = trial;
  const warnings = E.isRight(verdict) && !explosion ? copiedFieldWarnings(service) : [];
  const clock = workClock();
  const search = searchService(service, seed, () => E.isRight(verdict) && !explosion && clock() < timeLimitMs);
  const { cutShort } = search.counts;
  const requests = trial.sequences.flat().length + search.counts.requests;
  const sequences = trial.sequences.length + search.counts.sequences;
  const accepted = new Set([...trial.accepted, ...search.accepted]);
  const refused = [...service.requests.keys()].filter((name) => !accepted.has(name));
  const invariants = Object.keys(service.invariants);
  const phase: Phase = {
    name: 'service test',
    extent: counted(requests, 'generated request'),
    details: [`${service.name}, without a cluster`, ...listed('requests accepted', [...accepted])],
    checked: [...invariants, noFailureRule],
    notCovered: [
      ...(invariants.length === 0 ? [noInvariants] : []),
      ...listed('requests that the service always refused', refused),
      ...(cutShort === 0 ? [] : [`the end of ${counted(cutShort, 'sequence')}: the state grew too large or too slow`]),
    ],
    warnings,
    doubts: [explosion ?? search.doubt ?? []].flat(),
    fields: { requests, sequences, cutShort },
  };
  // The API report does not look into an Either. It would otherwise trace the evidence of every check, and never end.
  const outcome = E.isRight(verdict) && search.finding ? E.left(search.finding.violation) : verdict;
  if (E.isRight(outcome)) return phase;
  const replay = search.finding ? `${command} --seed ${search.finding.seed}` : command;
  const found = { ...outcome.left, check: 'INV' as const, replay };
  return { ...phase, finding: { found, headline: violationHeadline(found), lines: evidenceLines(found) } };
};
