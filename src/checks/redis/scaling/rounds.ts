/** Bounds the rounds of commands on a sharded store (systems/ironkv/README.md). */
import type { RespOrder } from '../../../redis/sharded/shards.js';
import { type ScriptParts, scriptedGateway } from './scripted-gateway.js';

/** Counts rounds without a clock: a request belongs to the round after the latest one that has had a reply. */
export class RoundCounter {
  readonly #rounds = new Map<string, number>();
  #answered = 0;

  /** A retry has the same `id`, and stays in its round. */
  sent(id: string): void {
    if (!this.#rounds.has(id)) this.#rounds.set(id, this.#answered + 1);
  }

  answered(id: string): void {
    this.#answered = Math.max(this.#answered, this.#rounds.get(id) ?? 0);
  }

  /** The rounds since the last call. */
  take(): number {
    const rounds = this.#answered;
    this.#rounds.clear();
    this.#answered = 0;
    return rounds;
  }
}

type Case = readonly [name: string, roundsMax: number, lines: readonly string[]];

const keyCount = 24;
const waitMs = 30_000;

const keysOf = (prefixes: readonly string[]): readonly string[] =>
  Array.from({ length: keyCount }, (_, i) => `${prefixes[i % prefixes.length]}${i}`);

const pipelinesOn = (keys: readonly string[], where: string): readonly Case[] => [
  [`pipelined writes to ${where}`, 1, keys.map((key) => `set ${key} 1`)],
  [`pipelined reads from ${where}`, 3, keys.map((key) => `get ${key}`)],
  [`pipelined reads and writes to ${where}`, 3, keys.flatMap((key) => [`get ${key}`, `incr ${key}`])],
];

const onAll = (name: string, keys: readonly string[], where: string, roundsMax: number): Case => [
  `${name} on ${where}`,
  roundsMax,
  [[name, ...keys.map((key) => (name === 'MSET' ? `${key} 1` : key))].join(' ')],
];

const multiKeyCommands = ['MSET', 'MGET', 'EXISTS', 'DEL'];

const casesOf = (prefixes: readonly string[], order: RespOrder, readsAtOnce: boolean): readonly Case[] => {
  const [spread, together] = [keysOf(prefixes), keysOf(prefixes.slice(-1))];
  return [
    ...multiKeyCommands.map((name) => onAll(name, together, 'one owner', readsAtOnce ? 1 : 3)),
    ...(readsAtOnce ? ['MGET', 'EXISTS'] : []).map((name) => onAll(name, spread, 'several owners', 4)),
    ...pipelinesOn(together, 'one owner'),
    ['MULTI of SETs', 1, ['multi', ...together.map((key) => `set ${key} 1`), 'exec']],
    ['MULTI of INCRs', 3, ['multi', ...together.map((key) => `incr ${key}`), 'exec']],
    ...(order === 'key' ? pipelinesOn(spread, 'several owners') : []),
  ];
};

/** Reports each case that fails or takes too many rounds. `counter` must see the store's requests and replies. */
export const boundRounds = async (parts: ScriptParts, order: RespOrder, counter: RoundCounter): Promise<void> => {
  const { prefixes } = parts;
  const readsAtOnce = parts.store.readsAtOnce?.() === true;
  const splitCases = multiKeyCommands.flatMap((name) => [
    // Only the refusal of the atomic request shows that the keys are apart now.
    onAll(name, keysOf(prefixes), 'several owners, key by key,', readsAtOnce ? 2 : 4),
    onAll(name, keysOf(prefixes.slice(-1)), 'one owner, with --resp-split,', readsAtOnce ? 1 : 3),
  ]);
  await boundCases(parts, order, counter, true, splitCases);
  await boundCases(parts, order, counter, false, casesOf(prefixes, order, readsAtOnce));
};

const boundCases = async (
  parts: ScriptParts,
  order: RespOrder,
  counter: RoundCounter,
  splits: boolean,
  cases: readonly Case[],
): Promise<void> => {
  const { prefixes, fail } = parts;
  const send = scriptedGateway(parts, order, splits)();
  // A new gateway has yet to learn the owners, their clocks and the size of values.
  for (const prefix of prefixes) await send([`set ${prefix} 1`, `get ${prefix}`], waitMs);
  for (const [name, roundsMax, lines] of cases) {
    counter.take();
    const replies = await send(lines, waitMs);
    const rounds = counter.take();
    const error = replies.length < lines.length ? 'no reply' : replies.flat().find((reply) => reply[0] === '-');
    if (error !== undefined) fail(`${name} in ${order} order: ${error}`);
    else if (rounds > roundsMax) fail(`${name} in ${order} order: ${rounds} rounds, but the limit is ${roundsMax}`);
  }
};
