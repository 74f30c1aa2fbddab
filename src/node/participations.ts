/** How a node of `serve` finds out what it takes part in: with its cluster's birth, or later. */
import type { AsideTransport } from '../birth/aside-lane.js';
import { drawNumber } from '../birth/draw.js';
import type { Refusal } from '../birth/host.js';
import type { Birth, Term } from '../birth/messages.js';
import { Newcomer } from '../birth/newcomer.js';
import { Participation, type Waiting } from '../birth/participation.js';
import { realTime } from '../host/real-time.js';
import { wireVersion } from '../network/frame.js';
import { type ClusterNode, foundersOf } from '../refinement/definition.js';
import type { Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';

/** How often a node asks what the others take part in. */
const askPeriodMs = 100;

/** What it needs. */
export interface ParticipationParts {
  readonly nodes: readonly ClusterNode[];
  readonly transport: AsideTransport;
  readonly terms: readonly Term[];
  readonly life: number;
  readonly birth: Birth | null;
  /** Whether the system lets nodes in. */
  readonly letsIn: boolean;
  /** Whether the node takes part without what it promised in a life before. */
  readonly returns: boolean;
  readonly forgotten: boolean;
  /** The members, as the node's system knew them when it ended; `undefined` where they never change. */
  readonly members: readonly EndPoint[] | undefined;
  readonly onTake: (birth: Birth) => void;
  readonly onBegin: (birth: Birth) => void;
  readonly onRefused: (refusal: Refusal) => void;
  readonly onWaiting: (waiting: Waiting) => void;
  readonly onViolation: (violation: Violation) => void;
}

/** The way of the node of `transport` into its cluster. Nothing is asked before `start`. */
export const participationOf = (parts: ParticipationParts): Participation | Newcomer => {
  const { nodes, transport, terms, life, birth, letsIn, returns, forgotten, members, ...told } = parts;
  const common = { transport, time: realTime, draw: drawNumber, ...told };
  const isNew = nodes.some(({ address, joined }) => address === transport.me && joined === true);
  const founders = foundersOf(nodes).map(({ address }) => address);
  const someLeft = members !== undefined && founders.some((founder) => !members.includes(founder));
  // The cluster was born before, and those with which it began may all have left since.
  if (isNew || (letsIn && forgotten) || (birth !== null && (letsIn || someLeft)))
    return new Newcomer({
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
      question: drawNumber(),
    },
    thoroughness: 'full',
    hearsAllLives: letsIn,
  });
};
