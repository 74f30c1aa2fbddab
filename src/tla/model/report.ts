/** Counterexamples as text in TLA+ syntax, and as ITF files. */
import { isSame } from '../values/compare.js';
import { itfOf } from '../values/plain.js';
import { show } from '../values/show.js';
import type { SpecViolation, TraceState } from './traces.js';

const headlines: Readonly<Record<string, (rule: string) => string>> = {
  INVARIANT: (rule) => `the invariant ${rule} is violated`,
  STEP_INVARIANT: (rule) => `the last step violates the property ${rule}`,
  INITIAL_PREDICATE: (rule) => `an initial state violates the property ${rule}`,
  TEMPORAL_PROPERTY: (rule) => `the temporal property ${rule} is violated`,
  POSTCONDITION: (rule) => `the postcondition ${rule} is false`,
  DEADLOCK: () => 'deadlock: no step is possible in the last state',
  ASSERTION: (rule) => `an assertion failed: ${rule}`,
};

const indented = (text: unknown): string[] =>
  typeof text === 'string' ? text.split('\n').map((line) => `  ${line}`) : [];

const unmatchedLines = ({ unmatchedAt, unmatched }: SpecViolation['evidence']): string[] =>
  unmatchedAt === undefined
    ? []
    : [`${String(unmatchedAt)}: no step matches this line of the log`, ...indented(unmatched)];

/** What is wrong, with the place and the marked line if they are known. */
export const headlineOf = ({ code, rule, evidence }: SpecViolation): string[] => {
  const { at, excerpt, conjunctAt, conjunct, bindings, stuckState } = evidence;
  const sentence = headlines[code]?.(rule) ?? rule;
  if (typeof excerpt === 'string') return [`${String(at)}: ${sentence}`, ...indented(excerpt)];
  const values = bindings === undefined ? '' : ` for ${String(bindings)}`;
  return [
    at === undefined ? sentence : `${sentence} (${String(at)})`,
    ...(conjunctAt === undefined ? [] : [`${String(conjunctAt)}: this part is false${values}`, ...indented(conjunct)]),
    ...unmatchedLines(evidence),
    ...(stuckState === undefined ? [] : ['The state before that line:', ...indented(stuckState)]),
  ];
};

const stateLines = (state: TraceState, before: TraceState | undefined, isWhole: boolean): string[] =>
  [...state.shown].flatMap(([name, value]) => {
    const old = before?.shown.get(name);
    const isChanged = old === undefined || !isSame(old, value);
    if (!isChanged && !isWhole) return [];
    return [`  /\\ ${name} = ${show(value)}${isChanged || before === undefined ? '' : '  \\* unchanged'}`];
  });

/** The first and last states are printed whole. For the others, only the variables that changed are printed. */
export const traceLines = ({ trace, loopFrom, failedAction, evidence }: SpecViolation): string[] => {
  const isCycle = loopFrom !== undefined && loopFrom < trace.length - 1;
  const states = isCycle ? trace.slice(0, -1) : trace;
  const title = ({ action }: TraceState): string =>
    action === undefined ? 'initial state' : `${action.name} at ${action.at}`;
  const lines = states.flatMap((state, i) => [
    `State ${i + 1}: ${title(state)}`,
    ...stateLines(state, states[i - 1], i === states.length - 1),
  ]);
  if (isCycle) lines.push(`Back to state ${loopFrom + 1}: ${title(trace.at(-1) as TraceState)}`);
  else if (loopFrom !== undefined) lines.push(`State ${trace.length} stutters forever`);
  if (failedAction !== undefined) lines.push(`The next step fails: ${failedAction.name} at ${failedAction.at}`);
  // The trace of a log is long, so its cause is repeated below it.
  return trace.length === 0 ? lines : [...lines, ...unmatchedLines(evidence)];
};

const itfFields = (values: TraceState['variables']): Readonly<Record<string, unknown>> =>
  Object.fromEntries([...values].map(([name, value]) => [name, itfOf(value)]));

/**
 * The text of an ITF file, with one ITF variable for each variable of the spec. Its metadata has what the viewer needs
 * besides: `report`, which is the headline and the lines below it, the action that failed, and the fields of the ALIAS.
 */
export const violationItf = (module: string, violation: SpecViolation, report = headlineOf(violation)): string => {
  const { rule, trace, loopFrom, failedAction } = violation;
  const meta = {
    format: 'ITF',
    'format-description': 'https://apalache-mc.org/docs/adr/015adr-trace.html',
    source: module,
    description: rule,
    status: 'violation',
    report,
    failedAction: failedAction?.name,
  };
  const states = trace.map(({ action, variables, shown }, index) => ({
    '#meta': { index, ...(shown !== variables && { alias: itfFields(shown) }) },
    'mbt::actionTaken': action?.name ?? 'init',
    ...itfFields(variables),
  }));
  const vars = ['mbt::actionTaken', ...(trace[0]?.variables.keys() ?? [])];
  return `${JSON.stringify({ '#meta': meta, vars, ...(loopFrom !== undefined && { loop: loopFrom }), states }, null, 1)}\n`;
};
