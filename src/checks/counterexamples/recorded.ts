/**
 * Shows a counterexample without executing it. The file holds each step's clock and the messages that it received, in a
 * form that needs no codec, so this works after the system's protocol has changed.
 */
import type { Tagged } from '../../refinement/cluster/cluster.js';
import { fromPlain } from '../../refinement/values/index.js';
import type { CheckKind } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { Counterexample } from './counterexample.js';
import type { ShownExecutedStep, ShownExecution } from './counterexample-results.js';

/** The exporters identify a packet by its bytes. Here those are the JSON text of the message. */
const bytesOf = (message: unknown): Uint8Array => Buffer.from(JSON.stringify(message ?? null));

const decode = (bytes: Uint8Array): Tagged | undefined => {
  const message = fromPlain(JSON.parse(Buffer.from(bytes).toString()));
  return E.isRight(message) && message.right !== null ? (message.right as Tagged) : undefined;
};

/** The steps and the violation as the file records them. A whole run records no steps, only its seed. */
export const recordedExecution = ({ system, cluster, schedule, violation }: Counterexample): ShownExecution => {
  const steps = (schedule ?? []).map(
    ({ node, timeMs, receives }, id): ShownExecutedStep => ({
      scheduled: {
        id,
        node: node as EndPoint,
        timeMs,
        receives: receives.map(({ source, message }) => ({ source: source as EndPoint, bytes: bytesOf(message) })),
      },
      before: undefined,
      after: undefined,
      spec: undefined,
      transitions: [],
      watched: undefined,
      refused: false,
      recordedOnly: true,
    }),
  );
  const hosts = cluster?.nodes.map(({ address }) => address as EndPoint) ?? steps.map((step) => step.scheduled.node);
  return {
    system,
    hosts: [...new Set(hosts)],
    initial: new Map(),
    initialSpec: undefined,
    steps,
    window: undefined,
    found: { ...violation, check: violation.check as CheckKind, at: steps.length - 1, stoppedBeforeRelease: undefined },
    recordedOnly: true,
    decode,
  };
};
