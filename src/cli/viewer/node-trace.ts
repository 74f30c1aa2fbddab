/** Opens the trace that a node saved when its judge refused a step. */
import { basename } from 'node:path';
import { systemOf } from '../../cluster/registry/systems.js';
import type { StepRecord } from '../../host/step/step-io.js';
import { UsageError } from '../../platform/outcome.js';
import { checkOf } from '../../refinement/check-kind.js';
import { readNodeTrace } from '../../refinement/host/node-trace.js';
import { monitorRefused } from '../../refinement/monitor/monitor.js';
import { fromPlain } from '../../refinement/values/index.js';
import { readableFor } from '../../replication/tools/readable.js';
import { E } from '../../spec/prelude.js';
import { counted, type Trace, type TraceStep, violationView } from '../../web/trace/trace.js';
import type { StatePane, StateRow, ViolationView } from '../../web/viewer-model.js';
import { messagesOf, type ReplayedStep, recordStep } from './records.js';

const isEvent = (value: unknown): boolean => {
  const { tag, source, target, bytes, timeMs } = (value ?? {}) as Readonly<Record<string, unknown>>;
  if (tag === 'receive' || tag === 'send')
    return bytes instanceof Uint8Array && typeof (tag === 'send' ? target : source) === 'string';
  return tag === 'clock' ? typeof timeMs === 'number' : typeof tag === 'string';
};

const isRecord = (value: unknown): value is StepRecord<unknown> => {
  const { step, events, actions } = (value ?? {}) as Readonly<Record<string, unknown>>;
  return typeof step === 'number' && Array.isArray(actions) && Array.isArray(events) && events.every(isEvent);
};

/** The trace stores only the part of the host's state that differs from the protocol's. */
const withDifference = (panes: readonly StatePane[], { difference }: ViolationView): readonly StatePane[] => {
  const place = difference?.place;
  if (difference === undefined || place === undefined) return panes;
  const row = (text: string): StateRow => ({
    path: place,
    change: 'same',
    before: text,
    after: text,
    differs: true,
  });
  const note = "The trace stores the host's state only where it differs from the protocol's.";
  return panes.map((pane) => {
    if (pane.name === 'Host') return { ...pane, note, rows: [row(difference.host)] };
    return pane.name === 'Protocol' ? { ...pane, rows: [row(difference.protocol), ...pane.rows] } : pane;
  });
};

const refused = (step: TraceStep, violation: ViolationView): TraceStep => ({
  ...step,
  isWithheld: true,
  states: (lengthMax) => withDifference(step.states(lengthMax), violation),
});

/** Throws a `UsageError` if the file is damaged, or its system is unknown. */
export const openNodeTrace = async (path: string, parsed: unknown, module: string | undefined): Promise<Trace> => {
  const read = readNodeTrace(parsed);
  if (E.isLeft(read)) throw new UsageError(`${path} cannot be read: ${read.left}.`);
  const trace = read.right;
  const records = trace.steps.map((plain, i) => {
    const record = fromPlain(plain);
    if (E.isRight(record) && isRecord(record.right)) return record.right;
    throw new UsageError(`${path} cannot be read: it is a damaged node trace: the field "steps.${i}" is not a step.`);
  });
  const system = await systemOf(trace.system, module, `${path} is a trace`);
  const replayed: ReplayedStep[] = [];
  const result = await system.replay(trace, (taken, before, after, monitored) =>
    replayed.push({ taken, before, after, monitored }),
  );
  const node = trace.cluster.nodes.find(({ address }) => address === trace.node)?.id ?? trace.node;
  const violation = violationView(trace.violation, [`check ${checkOf(trace.violation.code)}`, `at ${node}`]);
  const last = records.length - 1;
  const checker = trace.violation.code === monitorRefused ? 'monitor' : 'runtime check';
  const verdict = `The ${checker} refused this step. None of its packets left the node.`;
  return {
    heading: {
      kind: 'Node trace',
      title: trace.system,
      source: basename(path),
      facts: [`the last ${counted(records.length, 'step')} of node ${node}`],
      notes: E.isLeft(result) ? [`States are missing, because the trace cannot be replayed: ${result.left}.`] : [],
    },
    hosts: trace.cluster.nodes,
    steps: records.map((record, at) => {
      const step = recordStep(trace.node, record, replayed[at]);
      return at === last ? refused(step, violation) : step;
    }),
    numbers: records.map(({ step }) => step),
    decode: await messagesOf(system, trace.version),
    rename: readableFor(trace.cluster.application ?? undefined),
    violation,
    failing: last < 0 ? undefined : { step: last, verdict },
  };
};
