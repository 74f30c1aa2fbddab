/**
 * Draws the events of a behavior, without knowledge of the protocol. In an episode only some nodes are connected, and
 * their packets flow after each event. A handful of random choices thus makes a whole election.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import type { Random } from '../simulator/random.js';

/** The faults that the system claims to tolerate. Any system must tolerate slow links and paused nodes. */
export type Tolerated = Readonly<Record<'loss' | 'duplicate' | 'reorder' | 'restart' | 'jump', boolean>>;

export interface Episode {
  readonly connected: readonly EndPoint[];
  /** If it is not 0, it selects kinds of messages, or directions of links, that are held back too. */
  readonly filter: number;
  /** The nodes that restart when it begins. */
  readonly restarted: readonly EndPoint[];
}

type Kind = 'timer' | 'wait' | 'write' | 'insist' | 'read' | 'retry' | 'release' | 'restart';

/** Each event has its own seed, so that shrinking can remove one without changing the choices of the others. */
export interface PlannedEvent {
  readonly episode: Episode;
  readonly kind: Kind;
  readonly seed: number;
  /** The position of its request in the workload. */
  readonly position: number;
  /** The packets to deliver after it, at most. */
  readonly deliveries: number;
}

/** Each behavior has its own mix, as in swarm testing. */
export interface Plan {
  readonly seed: number;
  readonly shuffles: boolean;
  /** The chance that a packet is held back although its link is up, and that a reply is lost. */
  readonly holdChance: number;
  readonly duplicateChance: number;
  /** The chance that a node gets copies of old packets just after a broadcast. */
  readonly staleChance: number;
  /** To a node, a client's retry is a duplicate. */
  readonly retries: boolean;
  /** Writes without a reply, at most. Each doubles the orders that the linearizability check may have to try. */
  readonly openWritesMax: number;
  /** How often the invariants without an incremental check are evaluated. They can cost far more than a step. */
  readonly checkedAfter: 'step' | 'event' | 'episode';
  readonly events: readonly PlannedEvent[];
}

const drawSeed = (random: Random): number => random.int(1, 2 ** 31 - 1);

export const shuffled = <A>(random: Random, items: readonly A[]): A[] => {
  const left = [...items];
  return items.map(() => left.splice(random.int(0, left.length - 1), 1)[0] as A);
};

const drawKinds = (random: Random, hasClients: boolean, may: Tolerated): readonly Kind[] => {
  const some = (kind: Kind, weights: readonly number[]): Kind[] => Array<Kind>(random.pick(weights)).fill(kind);
  return [
    ...some('timer', [3, 6]),
    ...some('wait', [0, 1, 4]),
    ...(may.reorder ? some('release', [0, 2, 6]) : []),
    ...(hasClients ? [...some('write', [2, 6]), ...some('insist', [2, 8, 12]), ...some('read', [0, 1, 5])] : []),
    ...(hasClients && may.duplicate ? some('retry', [0, 1, 3]) : []),
    ...(may.restart ? some('restart', [0, 0, 3]) : []),
  ];
};

/** A kind of event, and the packets to deliver after it. */
type Move = readonly [kind: Kind, deliveries: number];

const drawCut = (random: Random, nodes: number): number => random.int(0, random.pick([1, 3, 4]) * nodes);

/** One to four events of any kind. The last one is often cut short, and the others may race with their successors. */
const mixedMoves = (random: Random, kinds: readonly Kind[]): ((nodes: number) => readonly Move[]) => {
  const [cutChance, raceChance] = [random.pick([0.2, 0.6]), random.pick([0, 0, 0.3])];
  const move = (nodes: number, chance: number): Move => [
    random.pick(kinds),
    random.chance(chance) ? drawCut(random, nodes) : Infinity,
  ];
  return (nodes) => [
    ...Array.from({ length: random.int(0, 3) }, () => move(nodes, raceChance)),
    move(nodes, cutChance),
  ];
};

/** A leader's term: some timeouts, perhaps a complete write, and perhaps a write that reaches few nodes or none. */
const termMoves = (random: Random, kinds: readonly Kind[]): ((nodes: number) => readonly Move[]) => {
  const [wholeChance, partialChance] = [random.pick([0.1, 0.3, 0.7]), random.pick([0.4, 0.7])];
  // A read may go through the log, where it would commit the partial writes that other behaviors need.
  const readChance = wholeChance > 0.5 ? 0.6 : 0;
  const [timersMax, otherChance] = [random.int(1, 3), random.pick([0.1, 0.5])];
  return (nodes) => {
    const moves = Array<Move>(random.int(timersMax >> 1, timersMax)).fill(['timer', Infinity]);
    if (random.chance(wholeChance)) moves.push(['insist', Infinity]);
    if (random.chance(readChance)) moves.push(['read', Infinity]);
    if (random.chance(otherChance)) moves.push([random.pick(kinds), Infinity]);
    if (random.chance(partialChance)) moves.push(['insist', random.pick([0, 0, random.int(1, nodes)])]);
    else if (moves.length === 0 || random.chance(0.3)) moves.push(['timer', drawCut(random, nodes)]);
    return moves;
  };
};

/** Lets the whole cluster recover, and reads from it. A lost write may show only in such a reply. */
const ending: readonly Kind[] = ['insist', 'wait', 'read', 'read'];

export const drawPlan = (random: Random, hosts: readonly EndPoint[], hasClients: boolean, may: Tolerated): Plan => {
  const hasTerms = hasClients && random.chance(0.6);
  const movesOf = (hasTerms ? termMoves : mixedMoves)(random, drawKinds(random, hasClients, may));
  const [all, majority] = [hosts.length, (hosts.length >> 1) + 1];
  const quorums = [majority, majority, majority, majority - 1, all];
  // A protocol without quorums, such as a chain, makes progress only while nearly all of its nodes are connected.
  const sizes = random.pick([
    quorums,
    [all, all, all - 1, all - 1, majority],
    ...(hasTerms ? [[majority], [majority]] : []),
  ]);
  const filterChance = may.reorder ? random.pick([0, 0, 0, 0.4]) : 0;
  const restartChance = may.restart ? random.pick([0, 0, 0.15, 0.6]) : 0;
  const events: PlannedEvent[] = [];
  let position = 0;
  const add = (episode: Episode, [kind, deliveries]: Move): void => {
    events.push({ episode, kind, seed: drawSeed(random), position, deliveries });
    if (kind === 'write' || kind === 'insist') position++;
  };
  const drawConnected = (): EndPoint[] => shuffled(random, hosts).slice(0, Math.max(1, random.pick(sizes)));
  for (let episodes = random.pick([8, 12, 16]); episodes > 0; episodes--) {
    const drawn = drawConnected();
    const isSame = drawn.every((node) => events.at(-1)?.episode.connected.includes(node));
    const connected = isSame ? drawConnected() : drawn;
    const restarted = connected.filter(() => random.chance(restartChance));
    const episode = { connected, restarted, filter: random.chance(filterChance) ? drawSeed(random) : 0 };
    for (const move of movesOf(connected.length)) add(episode, move);
  }
  const healed = { connected: hosts, filter: 0, restarted: [] };
  if (hasClients && random.chance(0.4)) for (const kind of ending) add(healed, [kind, Infinity]);
  return {
    seed: drawSeed(random),
    shuffles: may.reorder && random.chance(0.25),
    holdChance: may.reorder ? random.pick([0, 0, 0, 0.03, 0.12]) : 0,
    duplicateChance: may.duplicate && may.reorder ? random.pick([0.1, 0.1, 0.5]) : 0,
    staleChance: may.duplicate && may.reorder ? random.pick([0, 0.2, 0.8]) : 0,
    retries: may.duplicate,
    openWritesMax: random.pick([6, 12, 20]),
    checkedAfter: random.chance(0.02) ? 'step' : random.chance(0.15) ? 'event' : 'episode',
    events,
  };
};
