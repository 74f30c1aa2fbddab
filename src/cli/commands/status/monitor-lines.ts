/** The lines of `status` about the nodes' monitors. */
import type { NodeView } from '../../../tools/status/cluster-view.js';
import { monitorWords } from '../../../tools/status/monitor-words.js';

/** One line for each set of nodes with the same history. Empty if the system has no monitor. */
export const monitorLines = (nodes: readonly NodeView[]): string => {
  const idsByWords = new Map<string, string[]>();
  for (const { id, monitor } of nodes) {
    if (monitor === undefined) continue;
    const warnings = monitor.refusals > 0 ? ` (refused steps: ${monitor.refusals})` : '';
    const words = monitorWords(monitor) + warnings;
    idsByWords.set(words, [...(idsByWords.get(words) ?? []), id]);
  }
  return [...idsByWords].map(([words, ids]) => `${ids.join(', ')}: the monitor ${words}.\n`).join('');
};
