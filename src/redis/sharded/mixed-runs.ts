/**
 * Executes a mix of reads and writes for one owner in a few rounds. No write follows an unanswered read, so the mix
 * would otherwise take a round for each such pair. The gateway reads the keys, and then commits all commands as a
 * transaction that expects those values, so no client sees a reply that the owner has not confirmed.
 */
import { type Command, type Expected, textOfKey } from '../../key-value/commands.js';
import type { StoreFailure, StoreSession, StoreSettlements } from '../store.js';
import { type Call, commandsOf, isRepeatable } from './calls.js';
import type { Owners } from './owners.js';
import { guessedBytesMax, isPredictable, keysToKnow } from './predictable.js';

/** With as many expected values, a run still fits into one request. */
const commandsMax = 512;
const writtenBytesMax = 256 * 1024;
const replyBytesMax = 2 ** 20;

/** Calls that take fewer rounds in turn are not worth a run, which can fail. */
const roundsMin = 4;

/** The commands that return a key's value, or that expect a number there. */
const foreseenTags = new Set<Command['tag']>(['get', 'increment', 'add']);

const writtenBytes = (command: Command): number =>
  ('value' in command ? command.value.length : 0) + (command.tag === 'overwrite' ? command.at : 0);

/** How many calls at the front of `queue` should form a run; 0 if none. */
export const mixedRunLength = (queue: readonly Call[], owner: number, { shards, sizes }: Owners): number => {
  let [length, rounds, count, written, guessed, wasRead] = [0, 1, 0, 0, 0, false];
  for (const call of queue) {
    const commands = commandsOf(call);
    if (commands.length === 0 || (call.tag === 'all' && call.expected.length > 0)) break;
    count += commands.length;
    if (count > commandsMax || !commands.every((one) => isPredictable(one) && shards.ownerOf(one.key) === owner)) break;
    for (const command of commands) {
      written += command.key.length + writtenBytes(command);
      if (command.tag === 'get') guessed += sizes.likelyBytes;
    }
    if (written > writtenBytesMax || guessed > guessedBytesMax) break;
    if (call.tag === 'all') rounds += 2;
    else if (wasRead && !isRepeatable(call)) rounds++;
    wasRead = isRepeatable(call);
    length++;
  }
  return rounds >= roundsMin ? length : 0;
};

/** An upper bound, except for the digits of numbers. */
const replyBytesOf = (commands: readonly Command[], guesses: readonly Expected[]): number => {
  const sizes = new Map(guesses.map(({ key, value }) => [textOfKey(key), value?.length ?? 0]));
  let bytes = 0;
  for (const command of commands) {
    const key = textOfKey(command.key);
    const [before, written] = [sizes.get(key) ?? 0, writtenBytes(command)];
    if (command.tag === 'get') bytes += before;
    else sizes.set(key, command.tag === 'append' ? before + written : Math.max(before, written));
  }
  return bytes;
};

const isRefusal = ({ error }: StoreFailure): boolean => error.known === 'not executed';

export interface RunIo {
  readonly sizes: Owners['sizes'];
  readonly unordered: () => StoreSession;
  readonly ordered: () => StoreSession;
  readonly onHeldBytes: (bytes: number) => void;
}

/** Calls `done` once, unless the sessions are closed. It gets null outcomes if nothing was executed. */
export const executeMixedRun = (calls: readonly Call[], io: RunIo, done: (result: StoreSettlements) => void): void => {
  const commands = calls.flatMap(commandsOf);
  const keys = keysToKnow(commands) ?? [];
  const guesses: Expected[] = [];
  let bytes = 0;
  let measuredBytes = 0;
  let isOver = false;
  const giveUp = (): void => {
    isOver = true;
    done({ tag: 'outcomes', outcomes: null });
  };
  const commit = (): void => {
    if (replyBytesOf(commands, guesses) > replyBytesMax) giveUp();
    else
      io.ordered().all(
        commands,
        guesses,
        (ended) => (ended.tag === 'failed' && isRefusal(ended) ? giveUp() : done(ended)),
        { isOptional: true },
      );
  };
  const guess = (key: Uint8Array, value: Uint8Array | null): void => {
    bytes += value?.length ?? 0;
    io.onHeldBytes(bytes);
    if (bytes > guessedBytesMax) giveUp();
    else if (guesses.push({ key, value }) === keys.length) commit();
  };
  const ask = (tag: 'get' | 'length', key: Uint8Array): void =>
    io.unordered().request({ tag, key }, (ended) => {
      if (isOver) return;
      const outcome = ended.tag === 'outcome' ? ended.outcome : undefined;
      if (outcome?.tag === 'value') {
        io.sizes.read(outcome.value?.length ?? 0);
        guess(key, outcome.value);
      } else if (outcome?.tag !== 'length') giveUp();
      else if (outcome.length === null) guess(key, null);
      else {
        measuredBytes += outcome.length;
        if (measuredBytes > guessedBytesMax) giveUp();
        else ask('get', key);
      }
    });
  // The values that a connection has read say nothing about those that it only deletes or tests, which may be huge.
  const foreseen = new Set(commands.filter(({ tag }) => foreseenTags.has(tag)).map(({ key }) => textOfKey(key)));
  if (keys.length === 0) commit();
  for (const key of keys) ask(foreseen.has(textOfKey(key)) ? 'get' : 'length', key);
};
