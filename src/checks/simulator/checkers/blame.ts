/** Attributes violations to unauthorized input (SEC), which must change nothing. */

import type { StepEvent } from '../../../host/step/step-io.js';
import type { Codec } from '../../../network/codec/codec.js';
import { checkOf } from '../../../refinement/check-kind.js';
import type { Violation } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';

const rule = 'unauthorized input changes nothing';

/** The input that a host had when it failed. */
export interface AtHand {
  /** Whether the host had a packet from the unauthorized sender. */
  readonly fromUnauthorized: boolean;
  /** Whether the step received a packet that its sender had no right to send. */
  readonly withoutRight: boolean;
}

/** Reclassifies a host failure or a refinement violation as a security violation if unauthorized input was involved. */
export const blamed = (violation: Violation, { fromUnauthorized, withoutRight }: AtHand): Violation => {
  const { code, kind, evidence } = violation;
  const check = checkOf(code, kind);
  if (check === 'HOST' && fromUnauthorized) return { code: 'STRANGER_STOPPED_HOST', rule, evidence };
  if (check !== 'RC' || !withoutRight) return violation;
  return { code: 'STRANGER_CHANGED_HOST', rule, evidence: { ...evidence, reportedAs: code } };
};

/** Whether a step of `me` received a packet that `lacksRight`. */
export const tookWithoutRight = <M>(
  me: EndPoint,
  events: readonly StepEvent[],
  codec: Codec<M>,
  lacksRight: (packet: Packet<M>) => boolean,
): boolean =>
  events.some((event) => {
    if (event.tag !== 'receive') return false;
    const message = codec.decode(event.bytes);
    return E.isRight(message) && lacksRight({ source: event.source, target: me, message: message.right });
  });
