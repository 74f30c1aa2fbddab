/**
 * The model of a replicated counter or add-wins set. The judge's cells follow a merge through the write macro: they get
 * the other writers' increments, or the additions and removals that the merge made visible.
 */
import type { Access, Cells, ModelIo, ResourceModel } from '../../shared/resource.js';
import {
  assign,
  brief,
  type Data,
  DataError,
  entriesOf,
  functionOf,
  itemsOf,
  lookUp,
  recordOf,
  same,
  sequenceOf,
  setOf,
} from '../../values/index.js';
import {
  batchSizeMax,
  type Counts,
  type CrdtSettings,
  type CrdtState,
  commandOf,
  counterKey,
  decode,
  encode,
  incrementOf,
  type Row,
  writerOf,
} from './settings.js';

const countsIn = (stored: Data): Counts => itemsOf(stored).slice(1) as Counts;

const versionIn = (stored: Data): number => lookUp(stored, 1) as number;

const countsOf = ({ zeros }: CrdtSettings, { rows }: CrdtState, key: Data): Counts => {
  const stored = lookUp(rows, key);
  return stored === undefined ? zeros : countsIn(stored);
};

const added = (counts: Counts): Counts => counts.slice(0, counts.length / 2);

const removed = (counts: Counts): Counts => counts.slice(counts.length / 2);

/** An element is in the set if no removal has seen one of its additions. */
const isMember = (counts: Counts): boolean => !same(added(counts), removed(counts));

const contentsOf = (settings: CrdtSettings, state: CrdtState): Data =>
  settings.isSet
    ? setOf(entriesOf(state.rows).flatMap(([key, stored]) => (isMember(countsIn(stored)) ? [key] : [])))
    : countsOf(settings, state, counterKey).reduce((a, b) => a + b, 0);

const written = (settings: CrdtSettings, state: CrdtState, writer: number, value: Data): Row => {
  const raised = (key: Data, amount: number): Row => [
    key,
    countsOf(settings, state, key).map((count, i) => (i === writer ? count + amount : count)),
  ];
  if (!settings.isSet) return raised(counterKey, incrementOf(value));
  const { isAdd, element } = commandOf(settings, value);
  const seen = added(countsOf(settings, state, element));
  return isAdd ? raised(element, 1) : [element, [...seen, ...seen]];
};

const follow = (settings: CrdtSettings, cells: Cells, cell: Access, before: Counts, [key, after]: Row): void => {
  if (settings.isSet) {
    const cmd = isMember(after) ? settings.add : settings.remove;
    if (isMember(before) !== isMember(after)) cells.write(cell, recordOf({ cmd, elem: key }));
    return;
  }
  for (const [i, self] of settings.writers.entries()) {
    const increment = (after[i] as number) - (before[i] as number);
    if (increment > 0) cells.write({ ...cell, self }, increment);
  }
};

/** Stores a row, and updates `targets` among the judge's cells. */
const stored = (
  settings: CrdtSettings,
  state: CrdtState,
  row: Row,
  cells: Cells,
  targets: readonly Access[],
): CrdtState => {
  const [key, counts] = row;
  const before = countsOf(settings, state, key);
  if (same(before, counts)) return state;
  for (const cell of targets) follow(settings, cells, cell, before, row);
  const version = state.version + 1;
  return { ...state, version, rows: assign(state.rows, key, sequenceOf([version, ...counts])) };
};

/** A row as the `merge` option sees it. */
const rowValue = ({ isSet, writers }: CrdtSettings, counts: Counts): Data => {
  const byWriter = (part: Counts): Data => functionOf(writers.map((writer, i) => [writer, part[i] as number]));
  return isSet ? recordOf({ added: byWriter(added(counts)), removed: byWriter(removed(counts)) }) : byWriter(counts);
};

const merged = (settings: CrdtSettings, own: Counts, other: Counts): Counts => {
  const counts = own.map((count, i) => Math.max(count, other[i] as number));
  if (settings.merge === undefined) return counts;
  const [a, b, result] = [own, other, counts].map((row) => rowValue(settings, row)) as [Data, Data, Data];
  const expected = settings.merge(a, b);
  if (same(result, expected)) return counts;
  throw new DataError(
    `the replica merges ${brief(a)} and ${brief(b)} to ${brief(result)}, but the "merge" option gives ${brief(expected)}`,
  );
};

const received = (settings: CrdtSettings, state: CrdtState, node: number, payload: Data, io: ModelIo) => {
  const peer = settings.peers.indexOf(node);
  const message = decode(settings, payload);
  if (peer < 0 || message === undefined) return undefined;
  const { version, rows } = message;
  if (rows.length === 0) {
    if (version > state.version) return undefined;
    return version > (state.acked[peer] as number) ? { ...state, acked: state.acked.with(peer, version) } : state;
  }
  io.send(node, encode({ version, rows: [] }));
  return rows.reduce((next, [key, counts]) => {
    const row: Row = [key, merged(settings, countsOf(settings, next, key), counts)];
    return stored(settings, next, row, io.cells, settings.cells);
  }, state);
};

const gossiped = (settings: CrdtSettings, state: CrdtState, io: ModelIo): CrdtState => {
  for (const [peer, node] of settings.peers.entries()) {
    const batch = entriesOf(state.rows)
      .filter(([, row]) => versionIn(row) > (state.acked[peer] as number))
      .sort(([, a], [, b]) => versionIn(a) - versionIn(b))
      .slice(0, batchSizeMax);
    const version = Math.max(...batch.map(([, row]) => versionIn(row)));
    if (batch.length > 0) io.send(node, encode({ version, rows: batch.map(([key, row]) => [key, countsIn(row)]) }));
  }
  return { ...state, gossipAtMs: io.nowMs + settings.gossipMs };
};

export const crdtModel = (settings: CrdtSettings): ResourceModel<CrdtState> => ({
  init: { rows: [], version: 0, acked: settings.peers.map(() => 0), gossipAtMs: 0 },
  read: (state, access, { cells }) => {
    writerOf(settings, access);
    const value = contentsOf(settings, state);
    cells.read(access, value);
    return { state, value };
  },
  write: (state, access, value, { cells }) => {
    const row = written(settings, state, writerOf(settings, access), value);
    cells.write(access, value);
    const others = settings.cells.filter(({ path }) => !same(path, access.path));
    return stored(settings, state, row, cells, others);
  },
  receive: (state, node, payload, io) => received(settings, state, node, payload, io),
  dueAtMs: ({ acked, version, gossipAtMs }) =>
    acked.every((known) => known === version) ? Number.POSITIVE_INFINITY : gossipAtMs,
  tick: (state, io) => gossiped(settings, state, io),
});
