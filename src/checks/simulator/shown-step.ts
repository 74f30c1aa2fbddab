/** Formats host steps for traces. */

import type { StepRecord } from '../../host/step/step-io.js';
import type { Codec } from '../../network/codec/codec.js';
import { showValue } from '../../refinement/values/index.js';
import { E } from '../../spec/prelude.js';

/** One host step, its messages decoded. */
export interface ShownStep {
  readonly step: number;
  readonly events: readonly string[];
  readonly actions: readonly string[];
}

const messageBudget = 200;

/** Describes a step; bytes that do not decode are shown as such. */
export const describeStep = <M, W>(record: StepRecord<W>, codec: Codec<M>): ShownStep => {
  const shown = (bytes: Uint8Array): string => {
    const message = codec.decode(bytes);
    return E.isRight(message)
      ? showValue(message.right, messageBudget)
      : `${bytes.length} bytes that are not a valid message`;
  };
  return {
    step: record.step,
    events: record.events.map((event) => {
      switch (event.tag) {
        case 'receive':
          return `receive from ${event.source}: ${shown(event.bytes)}`;
        case 'send':
          return `send to ${event.target}: ${shown(event.bytes)}`;
        case 'self':
          return `to itself: ${shown(event.bytes)}`;
        case 'clock':
          return `clock ${event.timeMs} ms`;
        default:
          return event.tag;
      }
    }),
    actions: record.actions.map((action) => showValue(action, messageBudget)),
  };
};
