/** The commands of the Redis protocol that concern the connection: as much of them as clients need to start. */
import { type Args, quoted, textOf } from './commands.js';
import {
  type ConnectionCommand,
  type ConnectionState,
  lower,
  onceReady,
  unknownSubcommand,
  wrongNumber,
} from './connection-state.js';
import { array, bulk, errorReply, integer, nil, ok, type Reply } from './resp-reply.js';
import { redisVersion } from './server-commands.js';
import { isPasswordOf } from './users.js';

const isName = (text: string): boolean => !/[^\x21-\x7e]/.test(text);

const badName = (what: string): Reply =>
  errorReply(`ERR ${what} cannot contain spaces, newlines or special characters.`);

const wrongPass = errorReply('WRONGPASS invalid username-password pair or user is disabled.');

/**
 * Says who the client is; the error where that is not true. Without users `default` needs no password, as in Redis.
 */
const logIn = (connection: ConnectionState, name: string, password: Uint8Array): Reply | undefined => {
  const { users } = connection;
  const isRight = users === undefined ? name === 'default' : isPasswordOf(users, name, password);
  if (!isRight) return wrongPass;
  connection.user = name;
  return undefined;
};

const auth = (args: Args, connection: ConnectionState): Reply => {
  if (args.length > 2) return errorReply('ERR syntax error');
  if (connection.users === undefined && args.length === 1) {
    return errorReply(
      'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?',
    );
  }
  const [name, password] = args.length === 1 ? ['default', args[0]] : [textOf(args[0]), args[1]];
  return logIn(connection, name, password as Uint8Array) ?? ok;
};

const hello = (args: Args, connection: ConnectionState): Reply => {
  const [wanted, ...options] = args;
  if (wanted !== undefined && !/^-?\d{1,18}$/.test(textOf(wanted)))
    return errorReply('ERR Protocol version is not an integer or out of range');
  if (wanted !== undefined && !/^[23]$/.test(textOf(wanted))) return errorReply('NOPROTO unsupported protocol version');
  let { name } = connection;
  for (let i = 0; i < options.length; i++) {
    const option = lower(options[i]);
    if (option === 'auth' && i + 2 < options.length) {
      const problem = logIn(connection, textOf(options[i + 1]), options[i + 2] as Uint8Array);
      if (problem !== undefined) return problem;
      i += 2;
    } else if (option === 'setname' && i + 1 < options.length) name = textOf(options[++i]);
    else return errorReply(`ERR Syntax error in HELLO option '${quoted(options[i])}'`);
  }
  if (connection.user === undefined) return errorReply('NOAUTH HELLO must be called with AUTH, or after it.');
  if (!isName(name)) return badName('Client names');
  connection.name = name;
  if (wanted !== undefined) connection.version = textOf(wanted) === '3' ? 3 : 2;
  return {
    tag: 'map',
    pairs: [
      [bulk('server'), bulk('redis')],
      [bulk('version'), bulk(redisVersion)],
      [bulk('proto'), integer(connection.version)],
      [bulk('id'), integer(connection.id)],
      [bulk('mode'), bulk('standalone')],
      [bulk('role'), bulk('master')],
      [bulk('modules'), array([])],
    ],
  };
};

const setInfo = (args: Args): Reply => {
  if (args.length !== 3) return wrongNumber('client|setinfo');
  const what = lower(args[1]);
  if (what !== 'lib-name' && what !== 'lib-ver') return errorReply(`ERR Unrecognized option '${quoted(args[1])}'`);
  return isName(textOf(args[2])) ? ok : badName(what);
};

/** Switches of what this server never does: to turn it off, or leave it so, is granted. */
const switches: Readonly<Record<string, string>> = {
  'no-evict': 'off',
  'no-touch': 'on',
  tracking: 'off',
  reply: 'on',
};

const client = (args: Args, connection: ConnectionState): Reply => {
  const what = lower(args[0]);
  if (switches[what] !== undefined && args.length === 2 && lower(args[1]) === switches[what]) return ok;
  switch (what) {
    case 'setname':
      if (args.length !== 2) return wrongNumber('client|setname');
      if (!isName(textOf(args[1]))) return badName('Client names');
      connection.name = textOf(args[1]);
      return ok;
    case 'getname':
      return connection.name === '' ? nil : bulk(connection.name);
    case 'id':
      return integer(connection.id);
    case 'setinfo':
      return setInfo(args);
    case 'info':
      return bulk(`id=${connection.id} name=${connection.name} db=0 resp=${connection.version}\n`);
    default:
      return unknownSubcommand('CLIENT', args[0]);
  }
};

const select = (args: Args, connection: ConnectionState): Reply => {
  const index = textOf(args[0]);
  if (!/^-?\d{1,9}$/.test(index)) return errorReply('ERR value is not an integer or out of range');
  connection.isElsewhere = Number(index) !== 0;
  return connection.isElsewhere ? errorReply('ERR DB index is out of range') : ok;
};

const ping = (args: Args): Reply => {
  if (args.length > 1) return wrongNumber('ping');
  return args[0] === undefined ? { tag: 'simple', text: 'PONG' } : bulk(args[0]);
};

const reset = (_args: Args, connection: ConnectionState): Reply => {
  connection.transaction.end();
  connection.version = 2;
  connection.name = '';
  connection.isElsewhere = false;
  connection.user = connection.users === undefined ? 'default' : undefined;
  return { tag: 'simple', text: 'RESET' };
};

const quit = (_args: Args, connection: ConnectionState): Reply => {
  connection.end();
  return ok;
};

/** By name, in lower case. */
export const connectionCommands: Readonly<Record<string, ConnectionCommand>> = {
  ping: { arity: -1, run: onceReady(ping) },
  echo: { arity: 2, run: (args) => bulk(args[0] ?? null) },
  auth: { arity: -2, run: auth },
  select: { arity: 2, run: select },
  hello: { arity: -1, run: hello },
  client: { arity: -2, run: client },
  reset: { arity: 1, run: reset },
  quit: { arity: -1, run: quit },
};
