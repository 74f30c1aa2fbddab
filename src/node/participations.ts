/** Chooses how a node enters its cluster: through the bootstrap protocol, or by asking a running member. */

import type { LoopTime } from '../host/main-loop.js';
import { type ClusterNode, foundersOf } from '../refinement/definition.js';
import type { HostTypes } from '../refinement/system-types.js';
import type { Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import type { ControlTransport } from './bootstrap/control-channel.js';
import type { Refusal } from './bootstrap/host.js';
import { JoiningNode } from './bootstrap/joining-node.js';
import type { BootstrapRecord, Term } from './bootstrap/messages.js';
import { Participation, type Waiting } from './bootstrap/participation.js';
import type { Environment } from './environment.js';
import { isNewAmong } from './rejoin-rules.js';

/** The dependencies of `participationOf`. */
export interface ParticipationParts<T extends HostTypes> {
  readonly environment: Environment<T>;
  readonly time: LoopTime;
  readonly nodes: readonly ClusterNode[];
  readonly transport: ControlTransport;
  readonly terms: readonly Term[];
  readonly life: number;
  readonly birth: BootstrapRecord | null;
  /** Whether the system readmits nodes that lost their state. */
  readonly letsIn: boolean;
  /** Whether the node may enter as a new incarnation, without the promises of an earlier one. */
  readonly returns: boolean;
  readonly forgotten: boolean;
  /** The members in the recovered state. */
  readonly members: () => readonly EndPoint[];
  readonly onTake: (birth: BootstrapRecord) => void;
  readonly onBegin: (birth: BootstrapRecord) => void;
  readonly onRefused: (refusal: Refusal) => void;
  readonly onWaiting: (waiting: Waiting) => void;
  readonly onViolation: (violation: Violation) => void;
}

/** Creates the procedure by which the node enters its cluster. It sends nothing before `start`. */
export const participationOf = <T extends HostTypes>(parts: ParticipationParts<T>): Participation | JoiningNode => {
  const { environment, nodes, transport, terms, life, birth, letsIn, returns, forgotten, members, ...told } = parts;
  const { draw, askPeriodMs, wireVersion, shortStart } = environment;
  const common = { transport, draw, ...told };
  const isNew = isNewAmong(nodes, transport.me);
  const founders = foundersOf(nodes).map(({ address }) => address);
  const someLeft = (): boolean => founders.some((founder) => !members().includes(founder));
  // The cluster is already bootstrapped and its initial members may all have left, so ask any configured node.
  if (isNew || (letsIn && forgotten) || (birth !== null && shortStart === undefined && (letsIn || someLeft())))
    return new JoiningNode({
      ...{ ...common, terms, life, birth, askPeriodMs },
      contacts: nodes.map(({ address }) => address),
      wire: wireVersion,
      hearsAllLives: isNew || letsIn,
    });
  return new Participation({
    ...common,
    constants: {
      members: founders,
      ...{ terms, life, birth, returns, forgotten, askPeriodMs },
      oldest: wireVersion,
      newest: wireVersion,
      question: draw(),
    },
    thoroughness: 'full',
    hearsAllLives: letsIn,
  });
};
