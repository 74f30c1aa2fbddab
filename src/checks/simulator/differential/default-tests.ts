/** The differential tests of a system that declares none: its own packets, changed, repeated, late or misattributed. */
import type { SystemDefinition } from '../../../refinement/definition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { bootSource } from '../../../spec/boot.js';
import { libraryCaller } from '../../../spec/library.js';
import type { Packet } from '../../../spec/packet.js';
import type { Detours, Fork, Leg } from './detours.js';

const pausesMs = [20, 500, 100_000];

/** False for packets that originate in the node's own process, which a faulty peer cannot forge. */
const isFromNetwork = ({ source, target }: Packet<unknown>): boolean =>
  source !== target && source !== bootSource && source !== libraryCaller;

const draw = <T extends HostTypes>({ packet, random, bent }: Fork<T>): readonly Leg<T['message']>[] => {
  const pause = { afterMs: random.pick(pausesMs), packets: [] };
  if (packet === undefined || !isFromNetwork(packet)) return [pause];
  if (random.chance(0.1)) return [{ ...pause, packets: [packet, packet] }];
  const { source, message } = packet;
  const changed = random.chance(0.2) ? { ...packet, ...bent({ source }) } : { ...packet, message: bent(message) };
  return [{ packets: isFromNetwork(changed) ? [changed] : [] }, { packets: [packet] }, pause];
};

/** The default `detours` of a system with host code. */
export const defaultDifferentialTests = <T extends HostTypes>(definition: SystemDefinition<T>): Detours<T> => ({
  definition,
  generic: true,
  kindOf: (step) => `${step.tag} ${definition.refinement.protocol.consumes(step)?.message.tag ?? ''}`,
  draw,
});
