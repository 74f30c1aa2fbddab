/**
 * The trace that a node saves after a violation: its last journaled steps, and the protocol state before them.
 * `ironkeel replay` checks them again. Version 3 includes the configuration number.
 */
import * as t from 'io-ts';
import type { StepRecord } from '../../host/step/step-io.js';
import { firstConfiguration } from '../../network/incarnation-filter.js';
import { oldSpaceBytes } from '../../platform/heap.js';
import { bytesOfValue } from '../../protocol/values/footprint.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type ClusterNode, clusterIn, type SystemDefinition, writtenNode } from '../definition.js';
import { fieldError } from '../field-error.js';
import { linkFor, Monitor, monitorRefused } from '../monitor/monitor.js';
import { type ModuleAction, type MonitoredStep, recording } from '../monitor/recording.js';
import type { HostTypes } from '../system-types.js';
import { fromPlain, toPlain } from '../values/index.js';
import { writtenNodeType } from '../written-node.js';
import { refineStep } from './macro-step.js';
import { upgradeTraceV1 } from './node-trace-v1.js';
import type { Transition } from './transition.js';

const format = 'ironkeel-trace';

/** The version that this build writes. It also reads version 1; no release wrote version 2. */
export const nodeTraceVersion = 3;

const traceFile = t.type({
  format: t.literal(format),
  version: t.union([t.literal(1), t.literal(nodeTraceVersion)]),
  system: t.string,
  node: t.string,
  configuration: t.number,
  cluster: t.intersection([
    t.type({
      nodes: t.array(writtenNodeType),
      application: t.union([t.string, t.null]),
      parameters: t.record(t.string, t.number),
    }),
    t.partial({ administrators: t.array(t.string) }),
  ]),
  violation: t.type({ code: t.string, rule: t.string, evidence: t.record(t.string, t.unknown) }),
  base: t.unknown,
  steps: t.array(t.unknown),
});

/** A trace as its file holds it; `base` and `steps` in the plain form of values. */
export type NodeTrace = t.TypeOf<typeof traceFile>;

/** The content of a trace. `steps` are the last steps, oldest first, and `base` is the protocol state before them. */
export interface TraceParts<S, W> {
  readonly system: string;
  readonly node: EndPoint;
  readonly cluster: Pick<NodeTrace['cluster'], 'application' | 'parameters'> & {
    readonly nodes: readonly ClusterNode<string>[];
    readonly administrators?: readonly string[];
  };
  readonly violation: Violation;
  readonly base: S;
  readonly steps: readonly StepRecord<W>[];
}

/** A trace is one string. Building a larger one could end a node that was about to continue as an understudy. */
const stateBytesMax = (): number => Math.min(2 ** 28, oldSpaceBytes() / 8);

/**
 * Serializes a trace. `strip` removes the parts of the state that can be rebuilt from the constants. Throws a
 * `RangeError` if the state is too large.
 */
export const writeNodeTrace = <S, W>(parts: TraceParts<S, W>, strip: (state: S) => unknown): string => {
  const { nodes, application, administrators, parameters } = parts.cluster;
  const [base, bytesMax] = [strip(parts.base), stateBytesMax()];
  if (bytesOfValue(base, bytesMax) > bytesMax)
    throw new RangeError(
      `the state exceeds a trace's limit of ${Math.floor(bytesMax / 2 ** 20)} MiB; keep a copy of the data directory instead`,
    );
  const trace: NodeTrace = {
    format,
    version: nodeTraceVersion,
    system: parts.system,
    node: parts.node,
    configuration: firstConfiguration,
    cluster: {
      nodes: nodes.map(writtenNode),
      application,
      ...(administrators === undefined ? {} : { administrators: [...administrators] }),
      parameters,
    },
    violation: {
      code: parts.violation.code,
      rule: parts.violation.rule,
      evidence: JSON.parse(JSON.stringify(parts.violation.evidence)) as Record<string, unknown>,
    },
    base: toPlain(base),
    steps: parts.steps.map(toPlain),
  };
  return `${JSON.stringify(trace)}\n`;
};

/** Whether a parsed file claims to be a node trace, of any version. */
export const isNodeTrace = (parsed: unknown): parsed is { readonly version?: unknown } =>
  typeof parsed === 'object' && parsed !== null && 'format' in parsed && parsed.format === format;

/** Reads a trace; `Left` says in one sentence what is wrong with the text. */
export const readNodeTrace = (parsed: unknown): E.Either<string, NodeTrace> => {
  if (!isNodeTrace(parsed)) return E.left(`its field "format" is not "${format}"`);
  const { version } = parsed;
  if (version !== 1 && version !== nodeTraceVersion)
    return E.left(
      `it is a node trace of format version ${JSON.stringify(version)}, but this build reads versions 1 and ${nodeTraceVersion}: open it with the release that wrote it`,
    );
  const file = traceFile.decode(version === 1 ? upgradeTraceV1(parsed) : parsed);
  return E.isRight(file) ? file : E.left(`it is a damaged node trace: ${fieldError(file.left)}`);
};

/** The result of replaying a trace. */
export interface Replayed {
  /** Steps that passed. */
  readonly passed: number;
  readonly steps: number;
  /** The first violation in the steps' events and actions, if any. A replay checks neither host state nor the spec. */
  readonly violation: Violation | undefined;
}

/** Receives the protocol steps of each replayed step, and the protocol's states around them, without constants. */
export type OnReplayedStep = (
  taken: readonly unknown[],
  before: unknown,
  after: unknown,
  monitored?: MonitoredStep,
) => void;

/**
 * Replays a trace against the protocol. A trace has no host state, so after a STATE_MISMATCH all its steps pass.
 * If a monitor saved the trace, a new one adopts its first state. Returns `Left` if the trace does not match the
 * system.
 */
export const replayNodeTrace = async <T extends HostTypes>(
  { refinement, constantsFor, monitor: ownLink }: SystemDefinition<T>,
  trace: NodeTrace,
  onStep?: OnReplayedStep,
): Promise<E.Either<string, Replayed>> => {
  if (trace.configuration !== firstConfiguration)
    return E.left(
      `the trace has steps of configuration ${trace.configuration}, but only configuration ${firstConfiguration} can be checked`,
    );
  const configured = await constantsFor(clusterIn(trace.cluster), 'judge');
  if (E.isLeft(configured)) return E.left(`the trace's cluster is not valid: ${configured.left.join('; ')}`);
  const me = trace.node as EndPoint;
  const base = fromPlain(trace.base);
  if (E.isLeft(base)) return E.left(`the trace's state cannot be read: ${base.left}`);
  try {
    let state = refinement.trace.restore(refinement.protocol.init(configured.right, me), base.right);
    const link = trace.violation.code === monitorRefused ? linkFor(ownLink, refinement.protocol) : undefined;
    const actions: ModuleAction[] = [];
    const watched = link && onStep ? recording(link, (action) => actions.push(action)) : link;
    const monitor = watched && new Monitor(watched, configured.right, me, state, undefined);
    for (const [passed, plain] of trace.steps.entries()) {
      const step = fromPlain(plain);
      if (E.isLeft(step)) return E.left(`step ${passed + 1} of the trace cannot be read: ${step.left}`);
      const taken: Transition<T>[] = [];
      const record = step.right as StepRecord<T['action']>;
      const before = onStep && monitor?.save();
      const refined = refineStep(refinement, me, state, record, undefined, taken);
      const verdict = E.isLeft(refined) ? refined : (monitor?.check(record.events, taken, refinement) ?? refined);
      const after = taken.at(-1)?.after ?? state;
      const steps = taken.map((transition) => transition.step);
      const monitored = before && monitor && { actions: actions.splice(0), before, after: monitor.save() };
      onStep?.(steps, refinement.trace.strip(state), refinement.trace.strip(after), monitored);
      if (E.isLeft(verdict)) return E.right({ passed, steps: trace.steps.length, violation: verdict.left });
      state = after;
    }
    return E.right({ passed: trace.steps.length, steps: trace.steps.length, violation: undefined });
  } catch (error) {
    // The state and steps are not validated, so treat any exception as a trace of the wrong shape.
    return E.left(`the trace does not match the system: ${error instanceof Error ? error.message : String(error)}`);
  }
};
