/** Turns a node's events into sentences for monitoring tools, with or without what may contain users' data. */
import { resolve } from 'node:path';
import { monitorRefused } from '../../refinement/monitor/monitor.js';
import type { RefusalView } from './cluster-view.js';
import { type EventFields, isNoFile, type NodeEvent } from './events.js';
import { evidenceWords, sidesIn } from './evidence-words.js';

/** An event in words. */
export interface EventWords {
  readonly text: string;
  readonly refusal?: RefusalView;
}

/** Evidence and error messages have no bound of their own. */
const textLengthMax = 1500;

const clipped = (text: string): string => (text.length > textLengthMax ? `${text.slice(0, textLengthMax)}...` : text);

const sentence = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${clipped(text).slice(1)}${text.endsWith('.') ? '' : '.'}`;

const refusalWords = (fields: EventFields['violation'], withUserData: boolean): EventWords => {
  const { step, code, evidence, trace } = fields;
  const rule = clipped(fields.rule);
  const text = `The ${code === monitorRefused ? 'monitor' : 'runtime check'} refused step ${step}: the rule "${rule}" is broken (${code}).`;
  if (!withUserData) return { text, refusal: { step, code, rule } };
  const words = evidenceWords(evidence);
  const difference = clipped(words);
  const sides = difference === words ? sidesIn(evidence) : undefined;
  const isSaved = trace !== undefined && !isNoFile(trace);
  return {
    text,
    refusal: {
      step,
      code,
      rule,
      ...(difference !== '' && { difference }),
      ...(sides && { sides }),
      ...(isSaved && { traceFile: resolve(trace) }),
    },
  };
};

/** For events whose message quotes an exception, which the application or the host code may have filled with data. */
const summaries = {
  hostThrew: 'Host code threw an exception outside a step',
  internal: 'The node failed with an internal error',
  requestFailed: 'A request of the service failed',
  serviceBlocked: 'The service cannot switch to its new version',
  runtimeWarning: 'Node.js issued a warning',
  stateNotWritten: 'A checkpoint failed',
} as const;

const textOf = (
  published: Exclude<NodeEvent, { event: 'violation' | 'monitorWarning' }>,
  withUserData: boolean,
): string => {
  const { event, fields } = published;
  switch (event) {
    case 'catchUpBegun':
      return `The node fell behind by ${fields.behind}, and is catching up`;
    case 'catchUpEnded':
      return 'The node has caught up';
    case 'confirmResults':
      return `The service's results are ${fields.isOn ? '' : 'no longer '}confirmed by a majority`;
    case 'leader':
      return fields.leader === undefined
        ? `View ${fields.view} has no leader yet`
        : `Node ${fields.leader} is the leader of view ${fields.view}`;
    case 'metrics':
      return `Metrics are served on port ${fields.port}`;
    case 'migrated':
      return `The data directory was migrated from protocol version ${fields.from} to ${fields.to}`;
    case 'peerBack':
      return `Node ${fields.peer} is reachable again`;
    case 'peerLost':
      return `Node ${fields.peer} is unreachable`;
    case 'ready':
      return 'The node is ready';
    case 'serviceVersion':
      return `The service ${fields.service} is at version ${fields.version}`;
    case 'stopped':
      return `The node stopped with exit code ${fields.exitCode}`;
    case 'stopping':
      return `The node is stopping (${fields.why})`;
    case 'versionActive':
      return `The node uses protocol version ${fields.version}`;
    case 'versionAgreed':
      return `The members have agreed on protocol version ${fields.version}`;
    case 'hostThrew':
    case 'internal':
    case 'requestFailed':
    case 'serviceBlocked':
    case 'runtimeWarning':
      return withUserData ? `${summaries[event]}: ${fields.message}` : `${summaries[event]}; see the node's log`;
    case 'stateNotWritten':
      // Its message starts with the summary.
      return withUserData ? fields.message : `${summaries[event]}; see the node's log`;
    default:
      return fields.message;
  }
};

/** `event` in words. */
export const eventWords = (event: NodeEvent, withUserData: boolean): EventWords =>
  event.event === 'violation' || event.event === 'monitorWarning'
    ? refusalWords(event.fields, withUserData)
    : { text: sentence(textOf(event, withUserData)) };
