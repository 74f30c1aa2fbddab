/** What node traces and journals share: step records, with the states that replaying them gives. */

import type { System } from '../../define/define-system.js';
import { decoderFor } from '../../define/earlier-files.js';
import type { StepRecord } from '../../host/step/step-io.js';
import type { SavedMonitor } from '../../refinement/monitor/monitor.js';
import type { MonitoredStep } from '../../refinement/monitor/recording.js';
import { E } from '../../spec/prelude.js';
import { stateRows } from '../../web/trace/state-rows.js';
import { ioOf, type Trace, type TraceStep } from '../../web/trace/trace.js';
import type { StatePane } from '../../web/viewer-model.js';

/** The result of replaying one record. */
export interface ReplayedStep {
  readonly taken: readonly unknown[];
  readonly before: unknown;
  readonly after: unknown;
  readonly spec?: { readonly before: unknown; readonly after: unknown };
  readonly monitored?: MonitoredStep | undefined;
}

const hostPane: StatePane = {
  name: 'Host',
  note: "This file does not store the host's memory. A running node compares it with the protocol's state.",
  rows: [],
};

const noSpec: StatePane = { name: 'Spec', note: "The spec's state needs the journals of all nodes.", rows: [] };

/** A monitor's sets and sequences are classes, which convert to plain values. */
const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

const variablesOf = ({ variables, inner }: SavedMonitor): object => ({
  ...variables,
  ...(inner && { inner: variablesOf(inner) }),
});

const monitorPane = ({ before, after }: MonitoredStep, lengthMax: number): StatePane => ({
  name: 'Monitor',
  rows: stateRows(plain(variablesOf(before)), plain(variablesOf(after)), lengthMax),
});

const panesOf = ({ before, after, spec, monitored }: ReplayedStep, lengthMax: number): readonly StatePane[] => [
  hostPane,
  { name: 'Protocol', rows: stateRows(before, after, lengthMax) },
  ...(monitored === undefined ? [] : [monitorPane(monitored, lengthMax)]),
  spec === undefined ? noSpec : { name: 'Spec', rows: stateRows(spec.before, spec.after, lengthMax) },
];

/** A record as a step of a trace. Without `replayed` it has no states. */
export const recordStep = (node: string, record: StepRecord<unknown>, replayed?: ReplayedStep): TraceStep => ({
  node,
  number: record.step,
  ...ioOf(record.events),
  // The protocol takes fewer steps than the host recorded only if it refused one.
  actions: replayed !== undefined && replayed.taken.length >= record.actions.length ? replayed.taken : record.actions,
  moduleActions: replayed?.monitored?.actions.map(({ action, args }) => ({ action, args: plain(args) })),
  states: (lengthMax) => (replayed === undefined ? [] : panesOf(replayed, lengthMax)),
});

/** Decodes the messages in a file of this format version. */
export const messagesOf = async (system: System, version: number): Promise<Trace['decode']> => {
  const decode = await decoderFor(system, version);
  return (bytes) => {
    const message = decode?.(bytes);
    return message === undefined || E.isLeft(message) ? undefined : message.right;
  };
};
