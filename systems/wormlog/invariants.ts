/** How a cluster refines the shared log: each request that a node accepts, and each reply, is a step of the spec. */
import { type Change, type ClusterModel, libraryCaller, ofHistory, showValue } from '../../src/refinement/index.js';
import type { Node } from './protocol.js';
import type { Message } from './shared.js';
import { afterStep, type Log, type LogStep, rules, sharedLog } from './spec.js';

/** The spec's state so far, and the first step that the spec refused. */
export interface History {
  log: Log;
  broken: { readonly rule: string; readonly step: string } | null;
}

const stepsIn = ({ host, before, after, consumed, sends }: Change<Node, Message>): readonly LogStep[] => {
  if (host === undefined) return [];
  const steps: LogStep[] = [];
  if (consumed?.message.tag === 'request' && before?.nextRequest !== after?.nextRequest)
    steps.push({ key: `${host} ${consumed.message.id}`, request: consumed.message.request });
  for (const { target, message } of sends)
    if (message.tag === 'reply' && target === libraryCaller)
      steps.push({ key: `${host} ${message.id}`, outcome: message.outcome });
  return steps;
};

export const logCluster = (): ClusterModel<Node, Message, History, Log, LogStep> => ({
  history: () => ({ log: sharedLog.init, broken: null }),
  remember: (history, change) => {
    for (const step of stepsIn(change)) {
      const next = afterStep(history.log, step);
      if (typeof next !== 'string') history.log = next;
      else history.broken ??= { rule: next, step: showValue({ ...history.log.open.get(step.key), ...step }) };
    }
  },
  // The spec's rules under their own names, so that a violation says which one is broken.
  invariants: Object.values(rules).map((rule) =>
    ofHistory(rule, 'spec.ts', ({ history: { broken } }) =>
      broken?.rule === rule ? { step: broken.step } : undefined,
    ),
  ),
  refinement: { service: sharedLog, steps: (_, change) => stepsIn(change), abstract: ({ history }) => history.log },
});
