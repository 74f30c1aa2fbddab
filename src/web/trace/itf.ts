/** Reads a trace in the Informal Trace Format (Apalache's ADR-015), as Ironkeel, Quint and Apalache write it. */

import { oldSpaceBytes } from '../../platform/heap.js';
import { E } from '../../spec/prelude.js';
import type { StatePane, ViolationView } from '../viewer-model.js';
import { type Dialect, type Fields, ItfValues, isFields } from './itf-values.js';
import { stateRows } from './state-rows.js';
import { counted, type Trace, type TraceStep } from './trace.js';

/** The tool that wrote a trace. `tla`, `modelChecker` and `counterexample` are Ironkeel's. */
type Writer = 'tla' | 'modelChecker' | 'counterexample' | 'apalache' | 'quint' | 'unknown';

const isOption = (tag: string): boolean => tag === 'Some' || tag === 'None';

/** TLA+ counts a sequence from 1. It has no variants, and TypeScript's values have only options. */
const dialects: Readonly<Record<Writer, Dialect>> = {
  tla: { firstIndex: 1, isVariantTag: () => false },
  modelChecker: { firstIndex: 0, isVariantTag: isOption },
  counterexample: { firstIndex: 0, isVariantTag: isOption },
  apalache: { firstIndex: 1, isVariantTag: () => true },
  quint: { firstIndex: 0, isVariantTag: () => true },
  unknown: { firstIndex: 0, isVariantTag: () => true },
};

/** A file whose fields have been checked. */
interface ItfFile {
  readonly meta: Fields;
  readonly states: readonly Fields[];
  readonly loop: number | undefined;
  readonly writer: Writer;
  readonly values: ItfValues;
}

/** ITF has no field for the language, so each writer is recognized by what it puts in a file. */
const writerOf = (meta: Fields, first: Fields): Writer => {
  const description = String(meta.description);
  const source = String(meta.source);
  if (description.startsWith('Created by Quint') || /\.qnt(\.json)?$/.test(source)) return 'quint';
  if (description.startsWith('Created by Apalache') || 'varTypes' in meta) return 'apalache';
  const picks = first['mbt::nondetPicks'];
  // Only Ironkeel's traces of TLA+ specs name the action without its choices.
  if (!isFields(picks) && 'mbt::actionTaken' in first) return 'tla';
  if (source.endsWith('.tla')) return 'apalache';
  if (!isFields(picks)) return 'unknown';
  if ('action' in picks && 'state' in first) return 'modelChecker';
  return 'clock' in picks && 'received' in first && 'violation' in first ? 'counterexample' : 'unknown';
};

/** The choice of a step that names who takes it. */
const actorNames = ['node', 'host', 'self', 'process', 'replica', 'actor'];

/** Quint wraps each choice in an option, and the choices that a step did not make are `None`. */
const picksOf = (state: Fields, values: ItfValues): Fields => {
  const picks = state['mbt::nondetPicks'];
  const entries = Object.entries(isFields(picks) ? picks : {}).flatMap(([name, value]) => {
    if (!isFields(value) || !values.isVariant(value)) return [[name, value] as const];
    return value.tag === 'None' ? [] : [[name, value.tag === 'Some' ? value.value : value] as const];
  });
  return Object.fromEntries(entries);
};

const actorOf = (picks: Fields, values: ItfValues): string | undefined => {
  const choices = isFields(picks.action) ? picks.action : picks;
  const name = actorNames.find((candidate) => choices[candidate] !== undefined);
  return name === undefined ? undefined : values.keyOf(choices[name]);
};

const variablesOf = (state: Fields, { writer, values }: ItfFile): Fields => {
  // Ironkeel's model checker wraps a model's fields in the single variable `state`.
  if (writer === 'modelChecker' && values.parts(state.state)?.kind === 'record') return state.state as Fields;
  return Object.fromEntries(Object.entries(state).filter(([name]) => name !== '#meta' && !name.startsWith('mbt::')));
};

const aliasOf = (state: Fields): unknown => (isFields(state['#meta']) ? state['#meta'].alias : undefined);

/** The panes of a step from the state `previous` to `state`. */
const panesOf = (file: ItfFile, previous: Fields, state: Fields, lengthMax: number): readonly StatePane[] => {
  const pane = (name: string, a: unknown, b: unknown): StatePane => ({
    name,
    rows: stateRows(a, b, lengthMax, file.values),
  });
  const before = variablesOf(previous, file);
  const after = variablesOf(state, file);
  const picks = picksOf(state, file.values);
  const choices = Object.keys(picks).length === 0 ? [] : [pane('Choices', picks, picks)];
  const alias = aliasOf(state);
  const aliases = alias === undefined ? [] : [pane('Alias', aliasOf(previous) ?? {}, alias)];
  // In a user's spec, `hosts` and `spec` are variables like any other.
  const hasLayers = file.writer === 'counterexample' && 'hosts' in after && 'spec' in after;
  if (!hasLayers) return [...aliases, pane('State', before, after), ...choices];
  const rest = ({ hosts: _, spec: __, ...others }: Fields): Fields => others;
  return [
    pane('Protocol', before.hosts, after.hosts),
    pane('Spec', before.spec, after.spec),
    pane('Other variables', rest(before), rest(after)),
  ];
};

/** The heap that a step of the diagram needs, however small its state is. */
const stepBytes = 1536;

const sharedLane = 'system';

const textIn = (fields: Fields, name: string): string | undefined =>
  typeof fields[name] === 'string' && fields[name] !== '' ? fields[name] : undefined;

/** One step for each state, and one more if the next action could not be evaluated. */
const stepsOf = (file: ItfFile): readonly TraceStep[] => {
  const { states, meta, values } = file;
  const step = (label: string, previous: Fields, state: Fields): TraceStep => ({
    node: actorOf(picksOf(state, values), values) ?? sharedLane,
    label,
    received: [],
    sent: [],
    actions: [],
    states: (lengthMax) => panesOf(file, previous, state, lengthMax),
  });
  const steps = states.map((state, at) =>
    step(textIn(state, 'mbt::actionTaken') ?? (at === 0 ? 'init' : 'next'), states[at - 1] ?? state, state),
  );
  const failedAction = textIn(meta, 'failedAction');
  const last = states.at(-1) as Fields;
  return failedAction === undefined ? steps : [...steps, step(failedAction, last, last)];
};

/** Ironkeel's traces of TypeScript number the steps, so their initial state is 0. TLA+ tools number the states. */
const firstNumberOf = ({ writer, meta }: ItfFile): number => {
  if (writer !== 'modelChecker' && writer !== 'counterexample') return 1;
  return typeof meta.stepsLeftOut === 'number' ? meta.stepsLeftOut : 0;
};

/** How the trace ends, and the steps that repeat. The step into the first state of a loop is not part of it. */
const endOf = (file: ItfFile): { readonly words: string; readonly loopFrom?: number } => {
  const { states, loop, meta, writer, values } = file;
  const last = states.length - 1;
  const number = (at: number): number => firstNumberOf(file) + at;
  if (textIn(meta, 'failedAction') !== undefined)
    return { words: `This step fails, so it has no next state. The values are those of step ${number(last)}.` };
  if (loop === undefined) return { words: 'The trace ends in the violation.' };
  if (loop === last) return { words: 'Nothing more happens: the behavior stays in this state forever.' };
  // Ironkeel ends a loop with its first state again. Other tools may leave that step out.
  const isClosed =
    writer === 'tla' ||
    writer === 'modelChecker' ||
    values.equal(variablesOf(states[loop] as Fields, file), variablesOf(states[last] as Fields, file));
  const repeated = loop + 1 === last ? 'It repeats' : `Steps ${number(loop + 1)} to ${number(last)} repeat`;
  return {
    words: `${isClosed ? 'This' : 'The next'} step leads back to state ${number(loop)}. ${repeated} forever.`,
    loopFrom: loop + 1,
  };
};

const violationOf = ({ meta }: ItfFile): ViolationView => {
  const description = textIn(meta, 'description');
  // Quint and Apalache describe the tool, and not the property.
  const rule = description === undefined || /^Created by /.test(description) ? 'the checked property' : description;
  const [headline, ...picture] = Array.isArray(meta.report)
    ? meta.report.flatMap((line) => String(line).split('\n'))
    : [];
  return { rule, ...(headline !== undefined && { headline }), facts: [], evidence: [], picture };
};

const traceOf = (file: ItfFile, source: string, rename: Trace['rename']): Trace => {
  const { meta, states, loop, writer } = file;
  const steps = stepsOf(file);
  const lanes = [...new Set(steps.map(({ node }) => node))];
  const description = textIn(meta, 'description');
  const isViolation = meta.status === 'violation';
  const { words, loopFrom } = endOf(file);
  const first = firstNumberOf(file);
  const last = steps.length - 1;
  return {
    heading: {
      kind: 'Model checker trace',
      title: textIn(meta, 'source') ?? source,
      source,
      facts: [
        counted(states.length, 'state'),
        `lists count from ${dialects[writer].firstIndex}`,
        ...(isViolation || description === undefined ? [] : [description]),
      ],
      notes: [],
    },
    hosts: [lanes[0] as string, ...lanes.slice(1).sort()].map((id) => ({ address: id })),
    steps: isViolation || loop === undefined ? steps : steps.with(last, { ...(steps[last] as TraceStep), note: words }),
    numbers: first === 1 ? undefined : steps.map((_, at) => first + at),
    decode: () => undefined,
    violation: isViolation ? violationOf(file) : undefined,
    failing: isViolation ? { step: last, verdict: words } : undefined,
    loopFrom,
    rename: writer === 'counterexample' || writer === 'modelChecker' ? rename : undefined,
  };
};

/** Whether a parsed file claims to be an ITF trace. */
export const isItf = (parsed: unknown): parsed is Fields =>
  isFields(parsed) && ('states' in parsed || (isFields(parsed['#meta']) && 'vars' in parsed));

/** `Left`: what is wrong with the file, as the end of a sentence. `rename` applies to traces of Ironkeel's systems. */
export const itfTrace = (file: Fields, source: string, rename?: Trace['rename']): E.Either<string, Trace> => {
  const { states } = file;
  const loop = file.loop ?? undefined;
  if (!Array.isArray(states) || states.length === 0) return E.left('its field "states" is not a list of states');
  const heapBytes = oldSpaceBytes();
  if (states.length * stepBytes > heapBytes)
    return E.left(
      `its ${states.length} states do not fit the heap; set NODE_OPTIONS=--max-old-space-size=${Math.ceil((states.length * stepBytes) / 2 ** 20)}`,
    );
  const bad = states.findIndex((state) => !isFields(state));
  if (bad >= 0) return E.left(`its field "states.${bad}" is not an object`);
  if (loop !== undefined && !(typeof loop === 'number' && loop in states))
    return E.left(`its field "loop" is ${JSON.stringify(loop)}, but must be from 0 to ${states.length - 1}`);
  const meta = isFields(file['#meta']) ? file['#meta'] : {};
  const writer = writerOf(meta, states[0] as Fields);
  return E.right(traceOf({ meta, states, loop, writer, values: new ItfValues(dialects[writer]) }, source, rename));
};
