/** The first phase of `ironkeel check` for an application: its service runs by itself, on generated requests. */
import { E } from '../../../spec/prelude.js';
import { evidenceLines, violationHeadline } from '../../../system/monitoring/violation-words.js';
import type { AnyService } from '../../../system/service/api.js';
import { definitionOf } from '../../../system/service/definition.js';
import { noFailureRule, trialOf } from '../../../system/service/trial.js';
import { counted, listed, type Phase } from './phase.js';

/** Reports a bug in the service's own logic with the few requests that cause it. `replay` repeats the check. */
export const servicePhase = (api: AnyService, replay: string): Phase => {
  const service = definitionOf(api);
  const { verdict, sequences, accepted } = trialOf(service);
  const requests = sequences.flat().length;
  const refused = [...service.requests.keys()].filter((name) => !accepted.has(name));
  const invariants = Object.keys(service.invariants);
  const phase: Phase = {
    name: 'service test',
    extent: counted(requests, 'generated request'),
    details: [`${service.name}, without a cluster`, ...listed('requests accepted', [...accepted])],
    checked: [...invariants, noFailureRule],
    notCovered: [
      ...(invariants.length === 0 ? ["the service's logic: it declares no invariants"] : []),
      ...listed('requests that the service always refused', refused),
    ],
    fields: { requests },
  };
  if (E.isRight(verdict)) return phase;
  const found = { ...verdict.left, check: 'INV' as const, replay };
  return { ...phase, finding: { found, headline: violationHeadline(found), lines: evidenceLines(found) } };
};
