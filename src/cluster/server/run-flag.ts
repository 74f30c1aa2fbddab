/** The flag `--run`, which selects whether a node runs the host code or the protocol. */
import type { Runner } from '../../define/define-system.js';
import { UsageError } from '../../platform/outcome.js';

export const runHelp = 'what drives a node: its host code (host), or the protocol alone (protocol)';

/** Parses `--run`. */
export const runnerOf = (text = 'host'): Runner => {
  if (text === 'host' || text === 'protocol') return text;
  throw new UsageError(`--run takes host or protocol, not "${text}".`);
};
