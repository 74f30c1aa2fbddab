/** What a simulated node is made of, and whom it tells. */

import type { Birth } from '../../birth/messages.js';
import type { StepRecord } from '../../host/step/step-io.js';
import type { TransportSizes } from '../../network/sizes.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { HostOf, HostTypes } from '../../refinement/system-types.js';
import type { Check, Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { ConductJudge } from './conduct.js';
import type { Random } from './random.js';
import type { RunNetwork } from './simulated-network.js';
import type { Steering } from './steering.js';
import type { Upgrades } from './upgrades.js';
import type { VirtualTime } from './virtual-time.js';

/** What a node is made of. */
export interface NodeParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly constants: T['constants'];
  readonly me: EndPoint;
  readonly network: RunNetwork;
  readonly time: VirtualTime;
  readonly random: Random;
  /** Of its transport. */
  readonly sizes: TransportSizes;
  readonly steering: Steering;
  readonly hosts: readonly EndPoint[];
  /** `full` is the start of a real node. The others are short starts, with and without the founders' bootstrap. */
  readonly start: 'full' | 'bootstrap' | 'at once';
  /** Present if the nodes agree on protocol versions by themselves. */
  readonly upgrades: Upgrades | undefined;
  /** Whether the node keeps its steps on a disk, and comes back by them. */
  readonly durable: boolean;
  /** Whether the node restarts from its last state without a disk, as if every step were synced at once. */
  readonly keepsState?: boolean;
  /** Present if the nodes guard their storage against data loss. */
  readonly guarded?: { readonly mayRejoin: boolean; readonly onGoal: (goal: string) => void } | undefined;
  /** At which calls to its disk a durable node is asked whether it would come back from there. */
  readonly crashPoints: 'all' | 'some' | 'none';
  /** Whether the judge compares all of the host's state after every step. */
  readonly comparesAll: boolean;
  /** The protocol version that the members have agreed on by now; absent where it stays 1. */
  readonly agreedVersion?: (() => number) | undefined;
  /** The node is about to begin in `birth`. */
  readonly onBegin: (me: EndPoint, birth: Birth) => Check;
  /** The node is about to begin in `state`, having lost its memory. */
  readonly onReturn: (me: EndPoint, state: T['state']) => void;
  /** The node is about to receive this input from its own runtime. */
  readonly onInput: (packet: Packet<T['message']>) => void;
  /** The node cannot take part in its life. */
  readonly onExcluded: (me: EndPoint) => void;
  /** Called with each step before it is judged. */
  readonly onStep: (me: EndPoint, record: StepRecord<T['action']>) => void;
  readonly onTransition: (transition: Transition<T>) => Check;
  /** Who judges what a host owes beyond its protocol, if anybody does. */
  readonly conductOf: (host: HostOf<T>) => ConductJudge<T> | undefined;
  /** Whether a packet to a client says what the service may say by now. What goes to a host never is. */
  readonly isJustified: (packet: Packet<T['message']>) => Check;
  /** Whether the protocol goes on in the place of a host whose step was refused. */
  readonly understudies: boolean;
  /** Whether the host is told at this moment, now and then, that it is about to stop. */
  readonly handsOver: () => boolean;
  readonly onViolation: (me: EndPoint, violation: Violation, record: StepRecord<T['action']> | undefined) => void;
}
