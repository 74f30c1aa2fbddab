/**
 * The transactions that an owner executes with one request and no earlier reads. They cannot conflict with other
 * clients, and may be larger than other transactions.
 */
import type * as kv from '../../../src/key-value/commands.js';
import { asOutcomeOf, narrowed } from '../../../src/redis/partial-reads.js';
import type { AllOptions, Condition } from '../../../src/redis/store.js';
import { type Command, type Outcome, type ValueRead, wireMax } from '../shared/commands.js';

const isValueRead = (command: kv.Command): command is ValueRead => command.tag === 'get' || command.tag === 'length';

const isDelete = (command: kv.Command): command is kv.Write => command.tag === 'delete';

const isPlainSet = (command: kv.Command): command is kv.Write => command.tag === 'set' && command.when === 'always';

const isAbsent = ({ value, version }: Condition): boolean => value === null && version === undefined;

/** The request for these commands, if there is one. It may not fit into a message. */
export const bulkRequestOf = (
  commands: readonly kv.Command[],
  conditions: readonly Condition[],
  { isCounted = false }: AllOptions,
): Command | undefined => {
  const key = commands[0]?.key;
  if (key === undefined) return undefined;
  if (conditions.length === 0 && commands.every(isValueRead))
    return { tag: 'readAll', key, reads: commands.map(narrowed) };
  if (conditions.length === 0 && isCounted && commands.every(isDelete))
    return { tag: 'togetherCounted', key, expected: [], commands };
  if (
    commands.length + conditions.length > wireMax.together &&
    commands.every(isPlainSet) &&
    conditions.every(isAbsent)
  )
    return { tag: 'togetherCounted', key, expected: conditions, commands };
  return undefined;
};

/** One outcome for each command, or null if a condition failed. A count becomes that many `done` outcomes. */
export const outcomesOfBulk = (commands: readonly kv.Command[], outcome: Outcome): readonly kv.Outcome[] | null => {
  if (outcome.tag === 'all') return outcome.outcomes.map((one, i) => asOutcomeOf(commands[i], one));
  return outcome.tag === 'number' ? commands.map((_, i) => ({ tag: 'done', done: i < outcome.number })) : null;
};
