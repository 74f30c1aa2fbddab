/**
 * Exports executions in the Informal Trace Format of Apalache and Quint (Apalache's ADR-015), with one state per step.
 * Integers are `#bigint`, maps and tuples are tagged, bytes are hex strings, and absent values are `None`.
 */

import { itfNone as none, itfSome as some, toItf } from '../../../refinement/values/index.js';
import type { Packet } from '../../../spec/packet.js';
import type { ShownExecutedStep, ShownExecution } from '../counterexamples.js';

/** The variables of every state, in the order of the file. */
const vars = [
  'mbt::actionTaken',
  'mbt::nondetPicks',
  'hosts',
  'spec',
  'sent',
  'received',
  'node',
  'clock',
  'violation',
] as const;

/** The variables that are omitted if the counterexample was only read from its file, and not executed. */
const executedVars: readonly string[] = ['hosts', 'spec', 'sent'];

/** The text of an ITF file; `source` names where the execution comes from. */
export const itfOf = (execution: ShownExecution, source: string): string => {
  const { system, initial, initialSpec, steps, found, window } = execution;
  const hosts = new Map(initial);
  const violation = found === undefined ? none : some({ code: found.code, rule: found.rule, check: found.check });
  const state = (index: number, action: string, step: ShownExecutedStep | undefined, fails: boolean): object => ({
    '#meta': { index },
    'mbt::actionTaken': action,
    'mbt::nondetPicks': {
      node: step === undefined ? none : some(step.scheduled.node),
      clock: step === undefined ? none : some(toItf(step.scheduled.timeMs)),
    },
    hosts: { '#map': Array.from(hosts, ([me, s]) => [me, toItf(s)]) },
    spec: toItf(step === undefined ? initialSpec : step.spec),
    sent: { '#set': step === undefined ? [] : sentIn(step).map(toItf) },
    received: step === undefined ? [] : receivedIn(step, execution),
    node: step === undefined ? none : some(step.scheduled.node),
    clock: step === undefined ? none : some(toItf(step.scheduled.timeMs)),
    violation: fails ? violation : none,
  });
  const states = [state(0, 'init', undefined, found !== undefined && steps.length === 0)];
  for (const [i, step] of steps.entries()) {
    if (!ofClient(step)) hosts.set(step.scheduled.node, step.after);
    const last = i === steps.length - 1;
    states.push(state(i + 1, actionOf(step), step, last && found !== undefined));
  }
  const meta = {
    format: 'ITF',
    'format-description': 'https://apalache-mc.org/docs/adr/015adr-trace.html',
    source,
    description: `a counterexample of ${system}${found === undefined ? '' : `: ${found.rule}`}${windowWords(window, steps.length)}`,
    status: found === undefined ? 'ok' : 'violation',
    stepsLeftOut: window?.leftOut,
  };
  const isKnown = (name: string): boolean => execution.recordedOnly !== true || !executedVars.includes(name);
  const known = states.map((s) => Object.fromEntries(Object.entries(s).filter(([name]) => isKnown(name))));
  return `{\n "#meta": ${JSON.stringify(meta)},\n "vars": ${JSON.stringify(vars.filter(isKnown))},\n "states": [\n${known.map((s) => `  ${JSON.stringify(s)}`).join(',\n')}\n ]\n}\n`;
};

/** A clause that says which steps of a whole run are shown, and when the faults healed. Empty for a schedule. */
const windowWords = (window: ShownExecution['window'], shown: number): string => {
  if (window === undefined) return '';
  const { leftOut, healedAfter } = window;
  const all = leftOut === 0 ? `all ${shown}` : `the last ${shown} of ${leftOut + shown}`;
  return `; ${all} steps of the run are shown, and the faults healed after step ${healedAfter}`;
};

/** Whether the step is a client receiving a packet. */
export const ofClient = ({ after }: ShownExecutedStep): boolean => after === undefined;

/** The protocol steps of a host step, by name. */
export const actionOf = (step: ShownExecutedStep): string => {
  if (step.recordedOnly === true) return 'step';
  if (ofClient(step)) return 'told';
  const { transitions, refused } = step;
  const names = transitions.map(({ step }) => step.tag);
  if (refused) names.push('refused');
  return names.length === 0 ? 'stutter' : names.join(', ');
};

/** Packets that the protocol sent in a host step, those to itself included; each once. */
const sentIn = ({ transitions }: ShownExecutedStep): readonly Packet<unknown>[] => {
  const byText = new Map(
    transitions.flatMap(({ sends }) => sends).map((packet) => [JSON.stringify(toItf(packet)), packet]),
  );
  return [...byText.values()];
};

const receivedIn = ({ scheduled }: ShownExecutedStep, { decode }: ShownExecution): readonly unknown[] =>
  scheduled.receives.map(({ source, bytes }) => ({
    source,
    target: scheduled.node,
    message: toItf(decode(bytes)),
  }));
