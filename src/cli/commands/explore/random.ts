/** `ironkeel explore MODEL --random N`: random behaviors of a model that is too large to explore. */

import { type ActionValue, ModelFault, randomWalks, type StateModel } from '../../../checks/explorer/index.js';
import { conclude, exitCodes } from '../../../platform/outcome.js';
import { onInterrupt } from '../../output/interrupt.js';
import { goalLabel } from '../../output/labels.js';
import { scopeLines } from './scope-lines.js';
import { plainTrace, printViolations, writeTraces } from './traces.js';
import { safetyOnlyLine, undecidedByWalks, unexaminedLines } from './unexamined.js';

/** The settings of a random search. `replay` is the command that reproduces it. */
export interface RandomRequest {
  readonly seed: number;
  readonly walks: number;
  readonly steps: number;
  readonly priorities: boolean | undefined;
  /** Whether a goal that no walk reaches is acceptable. The model then has no liveness properties. */
  readonly safetyOnly: boolean;
  readonly stepMsMax: number;
  readonly timeLimitMs: number | undefined;
  readonly json: boolean;
  readonly replay: string;
  /** The output directory for traces. */
  readonly traces: string | undefined;
}

/** Runs the random walks, prints the result and sets the exit code. */
export const runRandom = async (
  system: string,
  model: StateModel<never, ActionValue>,
  { seed, json, replay, traces, safetyOnly, ...options }: RandomRequest,
): Promise<void> => {
  const interrupted = new AbortController();
  onInterrupt(() => interrupted.abort());
  const say = (line: string): void => {
    process.stdout.write(`${line}\n`);
  };
  try {
    const walked = await randomWalks(model, { ...options, seed, signal: interrupted.signal });
    const unexamined = walked.found.length > 0 ? [] : undecidedByWalks(walked, safetyOnly);
    for (const line of unexaminedLines(unexamined, 'remove --random')) say(line);
    if (walked.found.length === 0 && walked.inconclusive !== undefined) say(`INCONCLUSIVE: ${walked.inconclusive}`);
    if (safetyOnly) say(safetyOnlyLine);
    say(`${model.name}: ${walked.walks} random behaviors, ${walked.steps} steps, from seed ${seed}`);
    for (const [name, count] of Object.entries(walked.reached)) say(`reached: ${goalLabel(name)}: ${count} times`);
    printViolations(walked.found, replay, model);
    const { found, ...counts } = walked;
    if (traces !== undefined) await writeTraces(system, { model: model.name, found, witnesses: {} }, traces);
    if (found.length === 0) for (const line of scopeLines(walked)) say(line);
    if (found.length === 0) say('0 violations; random sampling does not cover every state');
    if (walked.stopped === 'time') say('incomplete: reached --time-limit');
    const shown = found.map((violation) => ({ ...violation, trace: plainTrace(violation.trace), replay }));
    const fields = { system, seed, random: true, ...counts, unexamined, violations: found.length, found: shown };
    const isOpen = walked.stopped === 'time' || walked.inconclusive !== undefined || unexamined.length > 0;
    const ended = isOpen ? exitCodes.inconclusive : exitCodes.ok;
    const stopped = interrupted.signal.aborted ? exitCodes.interrupted : ended;
    conclude({ command: 'explore', exitCode: found.length > 0 ? exitCodes.violation : stopped, json, fields });
  } catch (error) {
    if (!(error instanceof ModelFault)) throw error;
    process.stderr.write(`ironkeel: the model cannot be explored: ${error.message}\n`);
    const fields = { system, seed, random: true, violations: 0, found: [], fault: error.message };
    conclude({ command: 'explore', exitCode: exitCodes.internal, json, fields });
  }
};
