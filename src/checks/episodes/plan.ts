/**
 * Draws the events of a behavior, without knowledge of the protocol. In an episode only some nodes are connected, and
 * their packets flow after each event. A handful of random choices thus makes a whole election.
 */

import type { Random } from '../../platform/random.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** The faults that the system claims to tolerate. Any system must tolerate slow links and paused nodes. */
export type Tolerated = Readonly<
  Record<'loss' | 'duplicate' | 'reorder' | 'restart' | 'forget' | 'jump' | 'crash', boolean>
>;

export interface Episode {
  readonly connected: readonly EndPoint[];
  /** If it is not 0, it selects kinds of messages, or directions of links, that are held back too. */
  readonly filter: number;
  /** The nodes that restart when it begins. */
  readonly restarted: readonly EndPoint[];
}

type Kind = 'timer' | 'wait' | 'write' | 'insist' | 'read' | 'retry' | 'release' | 'restart' | 'expire' | 'tick';

/** What a behavior aims at: elections, deadlines, quorums that change within an operation, or liveness. */
export type Aim = 'elections' | 'deadlines' | 'quorums' | 'convergence';

/** How a behavior ends that checks liveness. */
export interface HealingPlan {
  readonly seed: number;
  /** The other nodes have crashed. */
  readonly running: readonly EndPoint[];
  /** The chance that a packet from before the heal never arrives. */
  readonly lossChance: number;
  /** The chance that a reply from before the heal never arrives. */
  readonly replyLossChance: number;
}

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
  readonly may: Tolerated;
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
  /** The longest time that a delivery takes, as a share of the distance to a recent deadline. */
  readonly delayShare: number;
  /** Whether each broadcast reaches only a bare majority of its own at first. */
  readonly splitsBroadcasts: boolean;
  readonly healing: HealingPlan | undefined;
  /** The chance that a restarting node has lost its disk, if the system's `recovery` allows one more. */
  readonly wipeChance: number;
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

/** Earlier grants run out. The connected nodes may get new ones, and those may arrive late. */
const deadlineMoves = (random: Random, kinds: readonly Kind[]): ((nodes: number) => readonly Move[]) => {
  const [otherChance, againChance] = [random.pick([0, 0, 0.5]), random.pick([0, 0.5])];
  const other = (nodes: number): Move[] =>
    random.chance(otherChance) ? [[random.pick(kinds), random.pick([Infinity, drawCut(random, nodes)])]] : [];
  return (nodes) => [
    ...other(nodes),
    ...Array<Move>(random.chance(againChance) ? 2 : 1).fill(['expire', Infinity]),
    ...other(nodes),
  ];
};

/** A node must get a grant before it can rely on that grant in a partition. */
const renewalMoves = (random: Random, nodes: number): readonly Move[] => [
  [random.pick<Kind>(['tick', 'tick', 'wait', 'write', 'expire']), Infinity],
  [random.pick<Kind>(['tick', 'read']), random.chance(0.2) ? drawCut(random, nodes) : Infinity],
];

/** Concurrent operations that the heal interrupts. No later request repairs what their lost packets leave behind. */
const lastMoves = (random: Random, nodes: number, hasClients: boolean): readonly Move[] => {
  const cutChance = random.pick([0, 0.5]);
  return Array.from({ length: random.int(0, 5) }, () => [
    hasClients && random.chance(0.85) ? 'write' : 'timer',
    random.chance(cutChance) ? drawCut(random, nodes) : 0,
  ]);
};

/** Whole operations, and the packets that their broadcasts left behind. */
const quorumMoves = (random: Random, kinds: readonly Kind[]): ((nodes: number) => readonly Move[]) => {
  const [cutChance, releaseChance] = [random.pick([0, 0, 0.4]), random.pick([0.3, 1])];
  return (nodes) => [
    [kinds.includes('insist') ? 'insist' : 'timer', random.chance(cutChance) ? drawCut(random, nodes) : Infinity],
    [random.chance(releaseChance) ? 'release' : 'read', Infinity],
    [random.pick([random.pick(kinds), 'read']), Infinity],
  ];
};

const movesFor = { elections: mixedMoves, deadlines: deadlineMoves, quorums: quorumMoves, convergence: mixedMoves };

/** Later writes often repair what an earlier fault broke, so a behavior that checks convergence is short. */
const episodesFor = { elections: [8, 12, 16], deadlines: [4, 8], quorums: [8, 12], convergence: [0, 1, 2, 3, 6] };

const drawHealing = (random: Random, hosts: readonly EndPoint[], hasClients: boolean, may: Tolerated): HealingPlan => {
  const crashes = may.crash && random.chance(0.5) ? random.int(0, (hosts.length - 1) >> 1) : 0;
  const crashed = shuffled(random, hosts).slice(0, crashes);
  return {
    seed: drawSeed(random),
    running: hosts.filter((host) => !crashed.includes(host)),
    // Clients that may not retry could not make up for a loss.
    lossChance: may.loss && (may.duplicate || !hasClients) ? random.pick([1, 1, 0.5, 0]) : 0,
    replyLossChance: may.loss && may.duplicate ? random.pick([0, 0, 0.3]) : 0,
  };
};

/** Lets the whole cluster recover, and reads from it. A lost write may show only in such a reply. */
const ending: readonly Kind[] = ['insist', 'wait', 'read', 'read'];

export const drawPlan = (
  random: Random,
  hosts: readonly EndPoint[],
  hasClients: boolean,
  may: Tolerated,
  aim: Aim,
): Plan => {
  const hasTerms = aim === 'elections' && hasClients && random.chance(0.6);
  const movesOf = (hasTerms ? termMoves : movesFor[aim])(random, drawKinds(random, hasClients, may));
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
    if (kind === 'write' || kind === 'insist' || kind === 'expire') position++;
  };
  const renews = aim === 'deadlines' && random.chance(0.75);
  const sizeMax = renews ? all - 1 : all;
  const healed = { connected: hosts, filter: 0, restarted: [] };
  const drawConnected = (): EndPoint[] =>
    shuffled(random, hosts).slice(0, aim === 'quorums' ? all : Math.max(1, Math.min(sizeMax, random.pick(sizes))));
  for (let episodes = random.pick(episodesFor[aim]); episodes > 0; episodes--) {
    if (renews && random.chance(0.8)) for (const move of renewalMoves(random, all)) add(healed, move);
    const drawn = drawConnected();
    const isSame = drawn.every((node) => events.at(-1)?.episode.connected.includes(node));
    const connected = isSame ? drawConnected() : drawn;
    const restarted = connected.filter(() => random.chance(restartChance));
    const episode = { connected, restarted, filter: random.chance(filterChance) ? drawSeed(random) : 0 };
    for (const move of movesOf(connected.length)) add(episode, move);
  }
  if (aim === 'convergence') for (const move of lastMoves(random, all, hasClients)) add(healed, move);
  else if (hasClients && random.chance(0.4)) for (const kind of ending) add(healed, [kind, Infinity]);
  return {
    seed: drawSeed(random),
    may,
    shuffles: may.reorder && random.chance(0.25),
    holdChance: may.reorder ? random.pick([0, 0, 0, 0.03, 0.12]) : 0,
    duplicateChance: may.duplicate && may.reorder ? random.pick([0.1, 0.1, 0.5]) : 0,
    staleChance: may.duplicate && may.reorder ? random.pick([0, 0.2, 0.8]) : 0,
    retries: may.duplicate,
    openWritesMax: random.pick([6, 12, 20]),
    checkedAfter: random.chance(0.02) ? 'step' : random.chance(0.15) ? 'event' : 'episode',
    delayShare: aim === 'deadlines' ? random.pick([0, 0.03, 0.2, 1]) : 0,
    splitsBroadcasts: aim === 'quorums',
    healing: aim === 'convergence' ? drawHealing(random, hosts, hasClients, may) : undefined,
    wipeChance: may.forget ? random.pick([0.3, 1]) : 0,
    events,
  };
};
