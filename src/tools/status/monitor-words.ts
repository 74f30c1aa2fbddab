/** The status of a node's monitor in words, for the log and for `status`. */

import type { ReportedState } from '../../operations/admin/reports/report.js';
import { adoptionCauses } from '../../refinement/monitor/history.js';

/** What a report says about a monitor. A later release may have more modes and causes. */
export type ReportedMonitor = NonNullable<ReportedState['monitor']>;

const causes: Readonly<Record<string, string>> = adoptionCauses;

/** Completes the sentence "The monitor ...". */
export const monitorWords = ({ mode, since, adopted }: ReportedMonitor): string => {
  if (mode === 'off') return "is off, so no step is checked against the protocol's TLA+ module";
  if (since === undefined) return 'has refused a step, and checks none at present';
  const checked = `has checked every step against the protocol's TLA+ module${mode === 'warn' ? ' (warnings only)' : ''}`;
  if (adopted === undefined) return checked;
  const from = `since step ${since.step} of process start ${since.start}`;
  return `${checked} ${from}. It took the node's state at that step on trust, because ${causes[adopted] ?? adopted}`;
};
