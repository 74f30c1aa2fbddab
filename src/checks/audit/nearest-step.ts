/** Explains a refused step by showing the closest step that the protocol allows. */
import type { StepRecord } from '../../host/step/step-io.js';
import type { HostRefinement } from '../../refinement/host/host-refinement.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { showValue } from '../../refinement/values/index.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E, O } from '../../spec/prelude.js';

/** The maximum number of characters shown for each packet or step. */
const shownMax = 300;

/** The maximum number of packets or steps shown. */
const itemsMax = 20;

const shown = (items: readonly unknown[]): readonly string[] => {
  const texts = items.slice(0, itemsMax).map((item) => showValue(item, shownMax));
  return items.length > itemsMax ? [...texts, `and ${items.length - itemsMax} more`] : texts;
};

/** The longest prefix of the host's recorded actions that the protocol allows, and the packets that it sends. */
export const nearestAllowedStep = <T extends HostTypes>(
  { protocol, codec, witness }: HostRefinement<T>,
  me: EndPoint,
  from: T['state'],
  { events, actions }: StepRecord<T['action']>,
): Readonly<Record<string, unknown>> => {
  const received: Packet<T['message']>[] = [];
  const toSelf: Packet<T['message']>[] = [];
  let timeMs: number | undefined;
  for (const event of events) {
    if (event.tag === 'clock') timeMs = event.timeMs;
    if (event.tag !== 'receive' && event.tag !== 'self') continue;
    const message = codec.decode(event.bytes);
    if (E.isLeft(message)) continue;
    if (event.tag === 'self') toSelf.push({ source: me, target: me, message: message.right });
    else received.push({ source: event.source, target: me, message: message.right });
  }
  const steps: T['step'][] = [];
  const sends: Packet<T['message']>[] = [];
  let state = from;
  for (const action of actions) {
    const step = witness(action, { me, received, toSelf, timeMs });
    const next = step === undefined ? O.none : protocol.step(state, step);
    if (step === undefined || O.isNone(next)) break;
    steps.push(step);
    sends.push(...next.value.sends);
    state = next.value.state;
  }
  const released = sends.filter((packet) => packet.target !== me);
  return {
    protocolSteps: `${steps.length} of ${actions.length}`,
    releases: shown(released),
    after: shown(steps.slice(-1)),
  };
};
