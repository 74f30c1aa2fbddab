/** What a comparison of two builds needs to know about one kind of node, and the sizes that its generators share. */

import type { Random } from '../../../src/platform/random.js';
import type { ProcessCluster, ProcessClusterOptions } from '../../../src/tools/processes/process-cluster.js';

/** The node is stopped with this signal, and started again. */
export type Restart = 'SIGKILL' | 'SIGTERM';

/** Requests that belong together. `name` says what was generated, for a report. */
export interface Episode<Request> {
  readonly name: string;
  readonly requests: readonly Request[];
  /** Reads the state that `requests` have left. A restart may come first. */
  readonly reads: readonly Request[];
}

/** A client of one node. */
export interface Session<Request> {
  send(request: Request): Promise<unknown>;
  close(): void | Promise<void>;
}

/** A request, with the replies of the reference and of the candidate. */
export interface Exchange<Request = unknown> {
  readonly request: Request;
  readonly expected: unknown;
  readonly actual: unknown;
}

/** How much a stream may ask for. The documented limits apply as well. */
export interface Scale {
  readonly episodes: number;
  /** The bytes that an episode stores, sends or receives. */
  readonly bytesMax: number;
  /** The keys or commands of an episode. */
  readonly countMax: number;
}

/** In bytes. */
export const mebibyte = 2 ** 20;

/** The scale of CI. */
export const small = (episodes: number): Scale => ({ episodes, bytesMax: 4 * mebibyte, countMax: 1500 });

/** The scale of a campaign, which exceeds every documented limit. */
export const full = (episodes: number): Scale => ({ episodes, bytesMax: 72 * mebibyte, countMax: Infinity });

/** A system with its gateway or client, and the generators of its requests. */
export interface Subject<Request> {
  /** `root` is the package of the build. */
  options(root: string): Omit<ProcessClusterOptions, 'name' | 'nodes' | 'check'>;
  /** Resolves once the node serves. */
  open(cluster: ProcessCluster): Promise<Session<Request>>;
  episode(random: Random, scale: Scale): Episode<Request>;
  /** Stores `count` small entries. */
  filling(count: number): Episode<Request>;
  /** The first exchange, or part of one, whose replies differ. By default they must be deeply equal. */
  firstDifference?(exchanges: readonly Exchange<Request>[], elapsedMs: number): Exchange | undefined;
  /** Whether each episode first empties the node. Otherwise a difference would cause others, so new nodes follow it. */
  readonly resets?: true;
}

/** A size from 1 to `limit` + 1, and at most `affordable`. It is often at the limit, and seldom tiny. */
export const sizeUpTo = (random: Random, limit: number, affordable = Infinity): number => {
  const top = Math.max(1, Math.floor(Math.min(limit, affordable)));
  if (random.chance(0.25)) return Math.max(1, top + random.int(-1, top < affordable - 1 ? 1 : 0));
  return Math.ceil(top ** Math.max(random.next(), random.next(), random.next()));
};

/** A size of at least a third of the greatest that `sizeUpTo` gives. */
export const sizeNear = (random: Random, limit: number, affordable = Infinity): number => {
  const top = Math.max(1, Math.floor(Math.min(limit, affordable)));
  return random.chance(0.3) ? top : Math.ceil(top * random.between(1 / 3, 1));
};

/** `length` characters below U+0100, in which a shifted or lost part shows. */
export const textOf = (random: Random, length: number): string => {
  const unit = random.pick(['v', '7', `${random.int(0, 1e9)}\0\xff\r\n`, `${random.int(0, 1e9)} words, `]);
  return ''.padEnd(length, unit);
};

/** The results of `item` for 0 to `count` - 1. */
export const times = <A>(count: number, item: (i: number) => A): A[] =>
  Array.from({ length: count }, (_, i) => item(i));

/** `items` in lists of `size`. */
export const inChunks = <A>(items: readonly A[], size: number): A[][] =>
  times(Math.ceil(items.length / size), (i) => items.slice(i * size, (i + 1) * size));
