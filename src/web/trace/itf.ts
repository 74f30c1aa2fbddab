/** Reads a trace in the Informal Trace Format (Apalache's ADR-015), as Ironkeel, Quint and Apalache write it. */

import { oldSpaceBytes } from '../../platform/heap.js';
import { E } from '../../spec/prelude.js';
import type { StatePane } from '../viewer-model.js';
import { type Parts, stateRows, type ValueReader, valueLengthMax } from './state-rows.js';
import { counted, type Trace, type TraceStep } from './trace.js';

type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const listAt = (value: Fields, tag: string): readonly unknown[] | undefined =>
  Array.isArray(value[tag]) ? value[tag] : undefined;

const pairsOf = (value: Fields): readonly (readonly unknown[])[] | undefined =>
  listAt(value, '#map')?.map((pair) => (Array.isArray(pair) ? pair : [pair]));

const isVariant = (value: Fields): boolean =>
  typeof value.tag === 'string' && 'value' in value && Object.keys(value).length === 2;

/** The whole text of a value. Sets, maps and records are sorted, so equal values have equal texts. */
const textOf = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(textOf).join(', ')}]`;
  if (!isFields(value)) return JSON.stringify(value) ?? 'nothing';
  const atom = value['#bigint'] ?? value['#unserializable'];
  if (typeof atom === 'string') return atom;
  const tuple = listAt(value, '#tup');
  if (tuple !== undefined) return `(${tuple.map(textOf).join(', ')})`;
  if (isVariant(value)) return `${value.tag}(${textOf(value.value)})`.replace(/\(\(\)\)$/, '');
  const items =
    listAt(value, '#set')?.map(textOf) ??
    pairsOf(value)?.map(([key, item]) => `${textOf(key)} -> ${textOf(item)}`) ??
    Object.entries(value).map(([name, item]) => `${name}: ${textOf(item)}`);
  return `{${items.toSorted().join(', ')}}`;
};

const keyOf = (value: unknown): string => (typeof value === 'string' ? value : textOf(value));

/** The tool that wrote a trace. It decides how lists are numbered, and which variables are the tool's own. */
type Writer = 'tla' | 'quint' | 'modelChecker' | 'counterexample' | 'unknown';

/** ITF has no field for the language, so each writer is recognized by what it puts in a file. */
const writerOf = (meta: Fields, first: Fields): Writer => {
  const description = String(meta.description);
  const source = String(meta.source);
  if (description.startsWith('Created by Quint') || /\.qnt(\.json)?$/.test(source)) return 'quint';
  if (description.startsWith('Created by Apalache') || source.endsWith('.tla') || 'varTypes' in meta) return 'tla';
  const picks = first['mbt::nondetPicks'];
  // Only Ironkeel's traces of TLA+ specs name the action without its choices.
  if (!isFields(picks)) return 'mbt::actionTaken' in first ? 'tla' : 'unknown';
  if ('action' in picks && 'state' in first) return 'modelChecker';
  return 'clock' in picks && 'received' in first && 'violation' in first ? 'counterexample' : 'unknown';
};

const numbered = (items: readonly unknown[], first: number): Parts => ({
  kind: 'list',
  entries: new Map(items.map((item, i) => [String(first + i), item])),
});

const partsOf = (value: unknown, firstIndex: number): Parts | undefined => {
  if (Array.isArray(value)) return numbered(value, firstIndex);
  if (!isFields(value)) return undefined;
  const tuple = listAt(value, '#tup');
  // Quint too counts the components of a tuple from 1.
  if (tuple !== undefined) return numbered(tuple, 1);
  const set = listAt(value, '#set');
  if (set !== undefined) return { kind: 'list', entries: new Map(set.map((item) => [`{${textOf(item)}}`, item])) };
  const pairs = pairsOf(value);
  if (pairs !== undefined) return { kind: 'map', entries: new Map(pairs.map(([key, item]) => [keyOf(key), item])) };
  if (Object.keys(value).some((name) => name.startsWith('#'))) return undefined;
  return { kind: isVariant(value) ? 'list' : 'record', entries: new Map(Object.entries(value)) };
};

/** TLA+ counts a sequence from 1. Quint and TypeScript count a list from 0. */
const firstIndexOf = (writer: Writer): number => (writer === 'tla' ? 1 : 0);

const readerOf = (writer: Writer): ValueReader => ({
  equal: (a, b) => a === b || textOf(a) === textOf(b),
  show: (value) => {
    const text = textOf(value);
    return text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}...` : text;
  },
  parts: (value) => partsOf(value, firstIndexOf(writer)),
});

/** The choice of a step that names who takes it. */
const actorNames = ['node', 'host', 'self', 'process', 'replica', 'actor'];

/** Quint wraps each choice in an option, and the choices that a step did not make are `None`. */
const picksOf = (state: Fields): Fields => {
  const picks = state['mbt::nondetPicks'];
  const entries = Object.entries(isFields(picks) ? picks : {}).flatMap(([name, value]) => {
    if (!isFields(value) || !isVariant(value)) return [[name, value] as const];
    return value.tag === 'None' ? [] : [[name, value.tag === 'Some' ? value.value : value] as const];
  });
  return Object.fromEntries(entries);
};

const actorOf = (picks: Fields): string | undefined => {
  const choices = isFields(picks.action) ? picks.action : picks;
  const name = actorNames.find((candidate) => choices[candidate] !== undefined);
  return name === undefined ? undefined : keyOf(choices[name]);
};

const variablesOf = (state: Fields, writer: Writer): Fields => {
  // Ironkeel's model checker wraps a model's fields in the single variable `state`.
  if (writer === 'modelChecker' && partsOf(state.state, 0)?.kind === 'record') return state.state as Fields;
  return Object.fromEntries(Object.entries(state).filter(([name]) => name !== '#meta' && !name.startsWith('mbt::')));
};

const panesOf = (before: Fields, after: Fields, picks: Fields, writer: Writer): readonly StatePane[] => {
  const pane = (name: string, a: unknown, b: unknown): StatePane => ({ name, rows: stateRows(a, b, readerOf(writer)) });
  const choices = Object.keys(picks).length === 0 ? [] : [pane('Choices', picks, picks)];
  // In a user's spec, `hosts` and `spec` are variables like any other.
  const hasLayers = writer === 'counterexample' && 'hosts' in after && 'spec' in after;
  if (!hasLayers) return [pane('State', before, after), ...choices];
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

const stepOf = (state: Fields, at: number, states: readonly Fields[], writer: Writer): TraceStep => {
  const picks = picksOf(state);
  const action = state['mbt::actionTaken'];
  return {
    node: actorOf(picks) ?? sharedLane,
    label: typeof action === 'string' && action !== '' ? action : at === 0 ? 'init' : 'next',
    received: [],
    sent: [],
    actions: [],
    states: () => panesOf(variablesOf(states[at - 1] ?? state, writer), variablesOf(state, writer), picks, writer),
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
  const metaText = (name: string): string | undefined => (typeof meta[name] === 'string' ? meta[name] : undefined);
  const writer = writerOf(meta, states[0] as Fields);
  const steps = (states as readonly Fields[]).map((state, at, all) => stepOf(state, at, all, writer));
  const lanes = [...new Set(steps.map(({ node }) => node))];
  const description = metaText('description');
  const isViolation = meta.status === 'violation';
  // Quint and Apalache describe the tool, and not the property.
  const rule = description === undefined || /^Created by /.test(description) ? 'the checked property' : description;
  const verdict =
    loop === undefined ? 'The trace ends in the violation.' : `The behavior repeats forever from step ${loop + 1}.`;
  return E.right({
    heading: {
      kind: 'Model checker trace',
      title: metaText('source') ?? source,
      source,
      facts: [
        counted(states.length, 'state'),
        `lists count from ${firstIndexOf(writer)}`,
        ...(isViolation || description === undefined ? [] : [description]),
      ],
      notes: [],
    },
    hosts: [lanes[0] as string, ...lanes.slice(1).sort()].map((id) => ({ address: id })),
    steps,
    decode: () => undefined,
    violation: isViolation ? { rule, facts: [], evidence: [], picture: [] } : undefined,
    failing: isViolation ? { step: steps.length - 1, verdict } : undefined,
    loopFrom: loop,
    rename: writer === 'counterexample' || writer === 'modelChecker' ? rename : undefined,
  });
};
