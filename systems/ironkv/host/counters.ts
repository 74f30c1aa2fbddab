/** A host's counters for operators. */
import type { KvCounters } from '../shared/messages.js';

/** Returns mutable counters that start at zero. */
export const noCounts = (): { -readonly [name in keyof KvCounters]: number } => ({
  strangers: 0,
  delegatesRefused: 0,
  shardsRefused: 0,
  requestsRefused: 0,
  requestsRedirected: 0,
  requestsUnannounced: 0,
});
