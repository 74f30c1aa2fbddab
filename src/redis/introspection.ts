/** COMMAND: describes the served commands. */
import { Budget } from '../key-value/budget.js';
import { type Args, fitsArity, lower, syntaxError, textOf } from './arguments.js';
import { keysOf } from './commands.js';
import { type ConnectionCommand, helpOf, type ServedCommand } from './connection-state.js';
import { costlyPattern, isMatch } from './glob.js';
import { array, bulk, errorReply, integer, nil, type Reply } from './resp-reply.js';

/** All commands by name, in lower case. */
export type CommandTable = ReadonlyMap<string, ServedCommand>;

const described = (table: CommandTable, name: string): Reply => {
  const command = table.get(name);
  if (command === undefined) return nil;
  const access = 'plan' in command && (command.writes ? 'write' : 'readonly');
  const flags: Reply = { tag: 'array', items: [{ tag: 'simple', text: access || 'fast' }], isSet: true };
  return array([bulk(name), integer(command.arity), flags, ...(command.keys ?? [0, 0, 0]).map(integer)]);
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
      return errorReply('ERR FILTERBY ACLCAT is not supported, because the gateway has no ACL categories');
    default:
      return syntaxError;
  }
};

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
