/** COMMAND: describes the served commands. */
import { Budget } from '../key-value/budget.js';
import { type Args, fitsArity, lower, syntaxError, textOf } from './arguments.js';
import { commandTraits, type Traits } from './command-traits.js';
import { keysOf } from './commands.js';
import { type ConnectionCommand, helpOf, type ServedCommand } from './connection-state.js';
import { costlyPattern, isMatch } from './glob.js';
import { array, bulk, errorReply, integer, nil, type Reply, record } from './resp-reply.js';

/** All commands by name, in lower case. */
export type CommandTable = ReadonlyMap<string, ServedCommand>;

const setOf = (items: readonly Reply[]): Reply => ({ tag: 'array', items, isSet: true });

const wordSet = (words: readonly string[]): Reply => setOf(words.map((text) => ({ tag: 'simple', text })));

const typed = (type: string, spec: Readonly<Record<string, number>>): Reply =>
  record({
    type: bulk(type),
    spec: record(Object.fromEntries(Object.entries(spec).map(([name, value]) => [name, integer(value)]))),
  });

const keySpecs = ({ keys }: ServedCommand, { keyFlags }: Traits): readonly Reply[] =>
  keyFlags.map((flags, i) =>
    record({
      flags: wordSet(flags),
      // The keys of a script have no fixed positions. They follow their count.
      begin_search: typed('index', { index: keys === undefined ? 2 : keys[0] + i }),
      find_keys:
        keys === undefined
          ? typed('keynum', { keynumidx: 0, firstkey: 1, keystep: 1 })
          : typed('range', { lastkey: Math.min(0, keys[1]), keystep: keys[2], limit: 0 }),
    }),
  );

/** The ten fields of Redis 7. There are no tips, which tell clients of Redis Cluster how to route a command. */
const entryOf = (name: string, command: ServedCommand, traits: Traits): Reply => {
  const subcommands = [...(('run' in command && command.subcommands) || [])].map(([subcommand, arity]) =>
    entryOf(`${name}|${subcommand}`, { arity, run: () => nil }, traits),
  );
  return array([
    bulk(name),
    integer(command.arity),
    wordSet(traits.flags),
    ...(command.keys ?? [0, 0, 0]).map(integer),
    wordSet(traits.categories),
    setOf([]),
    setOf(keySpecs(command, traits)),
    subcommands.length === 0 ? setOf([]) : array(subcommands),
  ]);
};

/** Each entry is built once, because a client can ask for the same one thousands of times in a command. */
const entries = new Map<string, Reply>();

const described = (table: CommandTable, name: string): Reply => {
  const command = table.get(name);
  const traits = commandTraits.get(name);
  if (command === undefined || traits === undefined) return nil;
  const entry = entries.get(name) ?? entryOf(name, command, traits);
  entries.set(name, entry);
  return entry;
};

const getKeys = (table: CommandTable, words: Args): Reply => {
  const command = table.get(lower(words[0]));
  const own = command !== undefined && 'run' in command ? command : undefined;
  if (command === undefined || own?.subcommands?.has(lower(words[1])) === false)
    return errorReply('ERR Invalid command specified');
  const { keys } = command;
  const found = keys === undefined ? own?.keysIn?.(words) : keysOf({ keys }, words);
  if (found === undefined) return errorReply('ERR The command has no key arguments');
  if (!fitsArity(command.arity, words.length))
    return errorReply('ERR Invalid number of arguments specified for command');
  return array(found.map(bulk));
};

const list = (names: readonly string[], filter: Args): Reply => {
  if (filter.length === 0) return array(names.map(bulk));
  if (filter.length !== 3 || lower(filter[0]) !== 'filterby') return syntaxError;
  switch (lower(filter[1])) {
    case 'pattern': {
      const [pattern, budget] = [textOf(filter[2]).toLowerCase(), new Budget()];
      const found = names.filter((name) => isMatch(pattern, name, budget));
      return budget.isExceeded ? costlyPattern : array(found.map(bulk));
    }
    case 'module':
      return array([]);
    case 'aclcat':
      return array(
        names.filter((name) => commandTraits.get(name)?.categories.includes(`@${lower(filter[2])}`)).map(bulk),
      );
    default:
      return syntaxError;
  }
};

/** An entry is about a hundred times as long as its name, so a longer list would stall the node. */
const describedMax = 1024;

const tooManyNames = errorReply(`ERR COMMAND INFO takes at most ${describedMax} names; omit them to get all commands`);

const subcommands = new Map(Object.entries({ count: 2, list: -2, info: -2, docs: -2, getkeys: -4, help: 2 }));

/** The command COMMAND. The table is passed as a function, because it contains this command. */
export const introspection = (tableOf: () => CommandTable): ConnectionCommand => ({
  arity: -1,
  subcommands,
  run: ([subcommand, ...args]) => {
    const table = tableOf();
    const names = [...table.keys()];
    switch (subcommand === undefined ? 'info' : lower(subcommand)) {
      case 'count':
        return integer(names.length);
      case 'list':
        return list(names, args);
      case 'info':
        if (args.length > describedMax) return tooManyNames;
        return array((args.length === 0 ? names : args.map(lower)).map((name) => described(table, name)));
      case 'docs':
        return { tag: 'map', pairs: [] };
      case 'getkeys':
        return getKeys(table, args);
      default:
        return helpOf('COMMAND', subcommands);
    }
  },
});
