/** Whose doing a violation is: unauthorized input changes nothing (SEC), whatever check it trips. */

import type { StepEvent } from '../../host/step/step-io.js';
import type { Codec } from '../../network/codec/codec.js';
import { checkOf } from '../../refinement/check-kind.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';

const rule = 'unauthorized input changes nothing';

/** What a host had before it when it went wrong. */
export interface AtHand {
  /** Something that a stranger sent. */
  readonly fromStranger: boolean;
  /** The step took something from someone without the right to send it. */
  readonly withoutRight: boolean;
}

/**
 * The violation as it is reported: an exception over a stranger's packet, a step that does not end over it, or a wrong
 * step over one that has no right, is no ordinary failure.
 */
export const blamed = (violation: Violation, { fromStranger, withoutRight }: AtHand): Violation => {
  const { code, kind, evidence } = violation;
  const check = checkOf(code, kind);
  if (check === 'HOST' && fromStranger) return { code: 'STRANGER_STOPPED_HOST', rule, evidence };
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
