/** The log of a node: one JSON object on a line for each event. */
import { type LogLevel, logLevels, type NodeEvent } from '../../tools/status/events.js';

/** The arguments of `logWriter`. */
export interface LogSettings {
  readonly node: string;
  readonly minimum: LogLevel;
}

/** Writes the events of the node `node` that are at least as severe as `minimum`. `write` takes whole lines. */
export const logWriter =
  (node: string, minimum: LogLevel, write: (line: string) => void) =>
  ({ timeMs, level, event, fields }: NodeEvent): void => {
    if (logLevels.indexOf(level) < logLevels.indexOf(minimum)) return;
    write(`${JSON.stringify({ time: new Date(timeMs).toISOString(), level, node, event, ...fields })}\n`);
  };
