/** The status of a node's monitor in words, for the log and for `status`. */

import type { ReportedState } from '../../operations/admin/reports/report.js';
import { adoptionCauses } from '../../refinement/monitor/history.js';

/** What a report says about a monitor. A later release may have more modes and causes. */
export type ReportedMonitor = NonNullable<ReportedState['monitor']>;

const causes: Readonly<Record<string, string>> = adoptionCauses;

/** Completes the sentence "The node is ...". */
export const monitorWords = ({ mode, since, adopted }: ReportedMonitor): string => {
  if (mode === 'off') return 'not monitored';
  if (since === undefined) return 'not monitored at present, because the monitor refused a step';
  const only = mode === 'warn' ? ', with warnings only' : '';
  const from = `monitored since step ${since.step} of start ${since.start}${only}`;
  return adopted === undefined ? from : `${from}; it adopted its state there, because ${causes[adopted] ?? adopted}`;
};
